"""An ordinary Flask server, as its documentation shows it, for gunicorn with several processes."""

import os
import sqlite3

from flask import Flask, g, request

app = Flask(__name__)


def db():
    if "db" not in g:
        g.db = sqlite3.connect(os.path.join(os.environ["DATA"], "notes.db"), timeout=20)
    return g.db


@app.teardown_appcontext
def close(_):
    if "db" in g:
        g.db.close()


with app.app_context():
    db().execute("create table if not exists note (id integer primary key, text text)")


@app.post("/notes")
def add():
    with db():
        number = db().execute("insert into note (text) values (?)", (request.json["text"],)).lastrowid
    return {"id": number}, 201


@app.get("/notes/<int:number>")
def show(number):
    row = db().execute("select text from note where id = ?", (number,)).fetchone()
    return {"text": row and row[0]}
