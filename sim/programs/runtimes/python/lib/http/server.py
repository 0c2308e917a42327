import html
import os
import sys
import time
from http import Headers, content_type, reason
from socketserver import StreamRequestHandler, TCPServer
from urllib.parse import quote, unquote

HTTPServer = ThreadingHTTPServer = TCPServer


class BaseHTTPRequestHandler(StreamRequestHandler):
    protocol_version = "HTTP/1.0"

    def handle(self):
        if (first := self.rfile.read(1)) == b"\x16":
            return self.log_message("TLS is not simulated: connect with http://")
        self.requestline = (first + self.rfile.readline()).decode().strip()
        if len(words := self.requestline.split()) == 3:
            self.command, self.path, self.request_version = words
            self.headers = Headers.read(self.rfile)
            getattr(self, "do_" + self.command, self.do_other)()

    def do_other(self):
        self.send_error(501, "Unsupported method (%r)" % self.command)

    def send_response(self, status, message=None):
        self.log_message('"%s" %s -', self.requestline, status)
        self._head = "%s %d %s\r\nConnection: close\r\n" % (self.protocol_version, status, message or reason(status))

    def send_header(self, name, value):
        self._head += "%s: %s\r\n" % (name, value)

    def end_headers(self):
        self.wfile.write((self._head + "\r\n").encode())

    def _respond(self, status, headers, body):
        self.send_response(status)
        for pair in list(headers) + [("Content-Length", len(body))]:
            self.send_header(*pair)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def send_error(self, status, message=None):
        page = "<h1>Error response</h1>\n<p>Error code: %d</p>\n<p>Message: %s.</p>\n"
        self._respond(status, [("Content-Type", "text/html")], (page % (status, html.escape(message or reason(status)))).encode())

    def address_string(self):
        return self.client_address[0]

    def log_message(self, format, *args):
        print(self.address_string(), time.strftime("- - [%d/%b/%Y %T]"), format % args, file=sys.stderr)


class SimpleHTTPRequestHandler(BaseHTTPRequestHandler):
    def do_GET(self):
        name = os.path.abspath("/" + unquote(self.path.partition("?")[0]))
        for path in ("." + name, "." + name + "/index.html"):
            if os.path.isfile(path):
                return self._respond(200, [("Content-type", content_type(path))], open(path, "rb").read())
        if not os.path.isdir("." + name):
            return self.send_error(404, "File not found")
        link = '<li><a href="%s">%s</a></li>\n'
        links = "".join(link % (quote(os.path.join(name, one)), html.escape(one)) for one in os.listdir("." + name))
        page = "<h1>Directory listing for %s</h1>\n<ul>\n%s</ul>\n" % (html.escape(name), links)
        self._respond(200, [("Content-type", "text/html; charset=utf-8")], page.encode())

    do_HEAD = do_GET


if __name__ == "__main__":
    from _wsgi import option

    os.chdir(option("-d", "--directory") or ".")
    address = option("-b", "--bind") or "0.0.0.0", int(([word for word in sys.argv if word.isdigit()] + [8000])[0])
    server = HTTPServer(address, SimpleHTTPRequestHandler)
    print("Serving HTTP on %s port %d (http://%s:%d/) ..." % (address * 2))
    server.serve_forever()
