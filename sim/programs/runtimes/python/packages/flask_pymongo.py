"""A small stand-in for Flask-PyMongo."""
from bson import ObjectId
from pymongo import MongoClient


class PyMongo:
    def __init__(self, app=None, uri=None):
        if app:
            self.init_app(app, uri)

    def init_app(self, app, uri=None):
        self.cx = MongoClient(uri or app.config["MONGO_URI"])
        self.db = self.cx.get_database()
