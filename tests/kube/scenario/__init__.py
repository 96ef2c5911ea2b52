"""The parts of test_long_scenario.py."""
