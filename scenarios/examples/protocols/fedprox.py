"""FedProx (Li et al. 2020): FedAvg whose clients add mu / 2 |w - w_global|^2 to their loss.

The broadcast, upload and aggregation are the base class's, which are those of FedAvg.
"""

import caps_runtime as caps


class FedProx(caps.FederatedProtocol):
    mu = caps.option(0.01, "weight of the proximal term; 0 is FedAvg", min=0)

    def local_step(self, client):
        drift = client.weights - client.received["weights"]
        client.optimizer_step(client.gradient + self.mu * drift)
