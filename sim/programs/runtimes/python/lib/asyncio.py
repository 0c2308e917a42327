"""MicroPython's would need a browser's event loop."""
raise ImportError("asyncio is not simulated")
