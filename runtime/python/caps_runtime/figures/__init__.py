"""Draws the figures of reports and studies with matplotlib."""
