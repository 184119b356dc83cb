"""Django creates content types only for an app that has this module."""
