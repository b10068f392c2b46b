// ssh2 asks for its native parts, and does without. Nothing outside the bundle is searched or loaded.
throw new Error('not in the bundle');
