"""Fixed keys and limited users."""
