#!/bin/sh
# Runs the server $1 at the port $2 behind nginx, with all slips of a first script: the backend is late, nginx answers `/` by itself,
# and it outlives the backend.
own=$(mktemp -d -p "$HOTSPARE_FOLDER")
cat > "$own/nginx.conf" << END
pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path body;
  fastcgi_temp_path fastcgi;
  proxy_temp_path proxy;
  scgi_temp_path scgi;
  uwsgi_temp_path uwsgi;
  server {
    listen 127.0.0.1:$PORT;
    location / { return 200; }
    location /notes { proxy_buffering off; proxy_pass http://127.0.0.1:$2; }
  }
}
END
(sleep 0.5; PORT=$2 exec node "$1") &
echo $! > "$HOTSPARE_FOLDER/backend.pid"
exec nginx -p "$own" -e stderr -c nginx.conf -g "daemon off;"
