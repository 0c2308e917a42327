import signal
import socket
import traceback


class TCPServer:
    """It serves one connection at a time, each when its client has sent something: there are no threads."""

    def __init__(self, address, handler):
        self.socket, self.RequestHandlerClass = socket.socket(), handler
        self.socket.bind(address)
        self.socket.listen()
        self.server_address = self.socket.getsockname()
        self.server_port = self.server_address[1]

    def serve_forever(self):
        waiting = {}
        while self.socket.fd:
            for fd in signal.wait([self.socket.fd] + list(waiting))["readable"]:
                if fd in waiting:
                    self._serve(*waiting.pop(fd))
                else:
                    client, address = self.socket.accept()
                    waiting[client.fd] = client, address

    def _serve(self, client, address):
        with client:
            try:
                self.RequestHandlerClass(client, address, self)
            except Exception as error:
                traceback.print_exception(error)

    def server_close(self, *_):
        self.socket.close()

    shutdown = __exit__ = server_close

    def __enter__(self):
        return self


class StreamRequestHandler:
    def __init__(self, request, client_address, server):
        self.request, self.client_address, self.server = request, client_address, server
        self.rfile = self.wfile = request.makefile("rwb")
        self.handle()


BaseRequestHandler, ThreadingTCPServer = StreamRequestHandler, TCPServer
