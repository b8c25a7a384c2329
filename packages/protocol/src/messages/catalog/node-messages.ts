/** Plan messages about labels, taints, GPUs and per-architecture images. */
export const NODE_MESSAGES = {
  'gpu.found': '{host} gets the label gpu={gpu}, by its hardware',
  'gpu.none': '{host} has no GPU, so it gets no label gpu',
  'gpu.unknown':
    "the Drover agent on {host} hasn't reported whether it has a GPU, so it gets no label gpu; if it is an old one, update it with drover join-command",
  'finding.no-images':
    'k3s.images has archives for {others} only, but {host} is {arch}: it has to download its images',
  'finding.image-not-cached':
    "the coordinator's cache doesn't have {name} for {arch}, as k3s.images names it",
  'finding.no-such-node': 'nodes names {name}, but the cluster has no such host',
  'wait.registered': 'it has no Node yet, so its labels and taints have to wait',
  'wait.registered.ends': 'k3s has registered {host}; if it never does, restart k3s there',
  'why.label': 'k3s itself gives labels and taints only to new Nodes, and never removes any',
  'why.config.labels': '{host} would begin with other labels or taints if it joined again; nothing restarts',
} as const
