/** An application with an endless loop at the top of its module. */
for (;;) Math.random();
