const http = require("http")

http.createServer((request, response) => response.end("Hello\n")).listen(3000)
