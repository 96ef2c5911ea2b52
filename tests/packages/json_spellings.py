"""Spellings of a JSON value that a reader must treat alike."""
import itertools
import json
import random


def shuffled(value, draw):
    if isinstance(value, dict):
        return {key: shuffled(value[key], draw) for key in draw.sample(list(value), len(value))}
    return [shuffled(item, draw) for item in value] if isinstance(value, list) else value


def spellings(value):
    draw = random.Random(1)
    for layout, is_ascii in itertools.product(({"separators": (",", ":")}, {"indent": 2}, {"indent": "\t", "separators": (" ,\r", "\n: ")}), (True, False)):
        yield " \n" + json.dumps(shuffled(value, draw), ensure_ascii=is_ascii, **layout)
