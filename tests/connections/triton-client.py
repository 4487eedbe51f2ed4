"""Sends the rows of a CSV file to a server with tritonclient, as binary tensors and as JSON, and prints both answers."""
import csv
import json
import sys

import numpy as np
import tritonclient.http as triton

client = triton.InferenceServerClient(sys.argv[1])
assert client.is_server_live() and client.is_server_ready() and client.is_model_ready("model") and not client.is_model_ready("other")
rows = list(csv.DictReader(open(sys.argv[2])))
answers = []
for is_binary in (True, False):
    inputs = []
    for described in client.get_model_metadata("model")["inputs"]:
        cells = [[row[described["name"]]] for row in rows]
        is_text = described["datatype"] == "BYTES"
        values = np.array(cells, dtype=object) if is_text else np.array([[float(cell or "nan")] for [cell] in cells])
        inputs.append(triton.InferInput(described["name"], values.shape, described["datatype"]))
        inputs[-1].set_data_from_numpy(values, binary_data=is_binary)
    result = client.infer("model", inputs)
    pairs = zip(result.as_numpy("class")[:, 0], result.as_numpy("probability")[:, 0])
    answers.append([{"classes": [{"class": name, "probability": probability}]} for name, probability in pairs])
print(json.dumps(answers))
