"""URLs, and a client for HTTP."""
