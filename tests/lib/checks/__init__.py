"""The code that reads the steps of tests/checks.toml, and runs those of the gate and the search."""
