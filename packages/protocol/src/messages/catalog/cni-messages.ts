/** Messages about clusters that run another CNI than flannel. */
export const CNI_MESSAGES = {
  'finding.cni-needed':
    'flannel is off and no add-on installs a CNI, so the Nodes stay NotReady and the run waits until you install one',
  'finding.cni-addon':
    'flannel is off, so the Nodes stay NotReady until they get a CNI from the add-on {names}',
  'finding.cni-guess':
    'flannel is off, so the Nodes stay NotReady until they get a CNI, presumably from the add-on {names}',
  'finding.cni-network-policy':
    "k3s's network policy controller is on without flannel: it conflicts with a CNI's own, and makes k3s exit if a Node has no CNI after 15 minutes",
  'finding.cni-unknown':
    "the firewall doesn't know which CNI replaces flannel, so it would block that CNI's tunnels between the nodes",
  'finding.cni-bootstrap':
    'the add-on {name} is the CNI, but may never be installed: it waits for a Ready Node, which needs a CNI',
  'finding.cni-kube-proxy':
    "kube-proxy is off, but the add-on {name} isn't set up to replace it with {values}: Cilium couldn't reach the API, and no Service would work",
  'finding.cni-pool':
    'the add-on {name} gives pods addresses from 10.0.0.0/8, not from network.pods {pods}, and those may collide with hosts and Services',
  'finding.cni-replicas':
    "the add-on {name} can't become ready: Cilium's operator wants {replicas} Nodes, and the cluster has {nodes}",
  'finding.cni-and-flannel': 'the add-on {name} installs a CNI while flannel is on, and the two conflict',
  'finding.cni-change':
    "the CNI changes from {was} to {wanted}: running pods lose their network, and don't get the new one until they are recreated",
  'finding.cni-removed':
    "the add-on {name} is the cluster's CNI: once it is removed, no pod has a network until another CNI is installed",
  'finding.firewall-nat':
    '{host} reaches the servers from another network, and their firewall knows only its private address {ip}',
  'wait.cni': "its Node can't be Ready without a CNI, and flannel is off",
  'wait.cni.ends':
    'you have installed one (for a kubeconfig, run drover kubeconfig {cluster}), or applied a spec that has one as an add-on with bootstrap: true',
  'wait.cni.pods': "its Node isn't Ready yet: flannel is off, and the CNI isn't running there",
  'wait.cni.pods.ends': "the CNI's pod runs there (kubectl get pods -A -o wide shows its state)",
  'port.cni': '{cni}: {use}',
} as const

/** The remedy for each of these findings. */
export const CNI_FIXES = {
  'finding.cni-needed':
    'add the CNI as an add-on with bootstrap: true, or install it while the run waits, with the kubeconfig from drover kubeconfig CLUSTER; see docs/guides/cni.md',
  'finding.cni-guess':
    "if that add-on isn't a CNI, install one while the run waits, with the kubeconfig from drover kubeconfig CLUSTER",
  'finding.cni-network-policy': 'add disable-network-policy: true under options',
  'finding.cni-unknown':
    'set network.cni to cilium or calico; for any other CNI set it to other, and open its ports to nodes under firewall.expose',
  'finding.cni-bootstrap': 'add bootstrap: true to the add-on {name}',
  'finding.cni-kube-proxy': 'add that to the values of {name}, or remove disable-kube-proxy',
  'finding.cni-replicas': 'add operator: { replicas: 1 } to the values of {name}',
  'finding.cni-pool': 'add ipam: { mode: kubernetes } to the values of {name}',
  'finding.cni-and-flannel':
    'set network.flannel to none, unless that CNI is set up to run on top of flannel',
  'finding.cni-change':
    'prefer a new cluster; otherwise plan for downtime, and after the run reboot one host at a time; see docs/guides/cni.md',
  'finding.cni-removed': 'keep the add-on, or replace it with another CNI in the same change',
  'finding.firewall-nat':
    'set node-external-ip in the options of {host} under nodes, to the address that its traffic comes from',
} as const
