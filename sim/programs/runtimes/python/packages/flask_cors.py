"""A small stand-in for Flask-Cors: the same origins for all routes."""
from flask import request


def CORS(app, origins="*", **_):
    @app.after_request
    def allow(response):
        origin = request.headers.get("Origin")
        if origins == "*" or origin in ([origins] if isinstance(origins, str) else origins):
            response.headers["Access-Control-Allow-Origin"] = origin or "*"
            for kind in ("Method", "Headers"):
                if wanted := request.headers.get("Access-Control-Request-" + kind):
                    response.headers["Access-Control-Allow-" + kind.rstrip("s") + "s"] = wanted
        return response
