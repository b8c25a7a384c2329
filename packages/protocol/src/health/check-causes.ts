import { APPLY } from '../messages/remedy.ts'
import type { Causes } from './cause.ts'

const READ_LOG = 'read the log with `drover logs {host} --unit {unit}`'
const RESTART = 'run `sudo systemctl restart {unit}` on {host}'
const REPAIR_WEBHOOK =
  'repair its Service, or delete its configuration, which `kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations` lists'
const SHRINK_SQLITE =
  'take a snapshot and run `sudo systemctl restart k3s` on {host}; if it keeps growing, set `datastore: etcd` in the spec'
const CHECK_AGAIN = 'read the log with `drover logs {host} --unit drover-agent`'

/** Why a Drover agent's health check fails, other than k3s being down. */
export const CHECK_CAUSES = {
  K3sNotUp: { message: "this can't be checked while k3s isn't up on {host}" },
  APIUnavailable: { message: "this can't be checked while {host} can't use the Kubernetes API" },
  CheckPending: { message: '{host} is still checking this' },
  WarmingUp: { message: 'k3s took long to start on {host}, and its Node and pods are still starting' },
  ReportIncomplete: {
    message: '{cluster} has problems with its applications that its servers leave out of their reports',
    advice: 'repair or exclude some of them; to list them, run `drover get workloads {cluster}`',
  },
  CheckTimedOut: {
    message: "a health check on {host} doesn't finish",
    advice: 'look for a hanging disk or a high load on {host}',
  },
  CheckError: { message: 'a health check on {host} ended with an error', advice: CHECK_AGAIN },

  DiskFull: {
    message: 'the disk of {host} is full at {subject}',
    advice: 'free some space there; `sudo k3s crictl rmi --prune` removes unused images',
  },
  CompactionFailing: {
    message: 'the SQLite datastore on {host} has {subject} and keeps growing, because its compaction fails',
    advice: SHRINK_SQLITE,
  },
  DatastoreLarge: { message: 'the SQLite datastore on {host} has grown to {subject}', advice: SHRINK_SQLITE },
  DiskReadOnly: {
    message: 'the file system of {subject} on {host} is read-only',
    advice:
      'look for disk errors with `sudo dmesg` on {host}, repair the file system and mount it read-write',
  },
  InodesExhausted: {
    message: 'the file system of {subject} on {host} has no inodes left',
    advice: 'delete files there; `sudo du --inodes -x / | sort -n | tail` shows where most of them are',
  },
  MemoryLow: {
    message: '{host} is running out of memory',
    advice: 'stop or move the processes or pods that use the most, or add memory',
  },
  OOMKilled: {
    message: '{host} has run out of memory, and its kernel has killed a process',
    advice: 'give the pods that use the most a memory limit, move them, or add memory',
  },
  DiskSlow: {
    message: 'the disk of {host} is too slow for its datastore, which delays writes to {cluster}',
    advice:
      'stop what keeps that disk busy, look for its errors with `sudo dmesg` on {host}, or replace it with a faster one',
  },
  K3sDisabled: {
    message: "k3s won't start when {host} boots, because {unit}.service isn't enabled",
    remedy: APPLY,
  },
  DroverAgentDisabled: {
    message: "the Drover agent won't start when {host} boots, because drover-agent.service isn't enabled",
    advice: 'run `sudo systemctl enable drover-agent` on {host}',
  },
  BinaryReplaced: { message: 'the k3s binary on {host} was replaced or removed', remedy: APPLY },

  APIServerNotReady: {
    message: "the API server on {host} isn't ready, because its check of {subject} fails",
    advice: READ_LOG,
  },
  APIServerNotAnswering: { message: "the API server on {host} doesn't answer", advice: READ_LOG },
  APIServerSlow: {
    message: 'the API server on {host} is running, but takes more than 10 s to answer',
    advice: 'look for a slow disk or a high load on {host}',
  },
  ClientCertificateRejected: {
    message: "{host} can't use the Kubernetes API, because its certificate {subject} is missing or rejected",
    advice: `check that the clocks of the hosts agree, then ${RESTART}`,
  },
  ServersUnreachable: {
    message: "{host} can't reach the Kubernetes API on any server",
    advice: 'check that a server is up, and that no firewall blocks 6443/tcp from {host} to the servers',
  },
  EndpointUnreachable: {
    message: "the Kubernetes API doesn't answer {host} at {subject}",
    advice: 'check that this address leads to a running server, and that no firewall blocks 6443/tcp',
  },
  VirtualIPUnreachable: {
    message: "the Kubernetes API doesn't answer {host} at the virtual IP, {subject}",
    advice:
      'check that keepalived or kube-vip runs on the servers, and that no other machine has the address',
  },
  WritesStalled: {
    message: "the Kubernetes API on {host} accepts no writes: its Leases don't advance",
    advice: `${READ_LOG}, and look for errors of the datastore or of a webhook`,
  },
  WebhookFailing: {
    message: "{cluster} refuses new pods, because the admission webhook {subject} doesn't answer",
    advice: REPAIR_WEBHOOK,
  },
  WebhookBlocksObjects: {
    message: "{cluster} refuses new objects, because the admission webhook {subject} doesn't answer",
    advice: REPAIR_WEBHOOK,
  },
  AllNodesCordoned: {
    message: "{cluster} can't schedule new pods, because every Node is cordoned",
    advice: 'run `kubectl uncordon {subject}`, and the same for the other Nodes',
  },
  AllNodesTainted: {
    message: "{cluster} can't schedule new pods, because every Node has the taint {subject} or is cordoned",
    advice: 'run `kubectl taint nodes --all {subject}-`, or add the taint to the spec if you want it',
  },
  AdmissionFailing: { message: 'the Kubernetes API on {host} fails to admit new pods', advice: READ_LOG },
  ServiceAccountMissing: {
    message:
      "{cluster} refuses new pods, because the controller manager hasn't created the default ServiceAccount",
    advice: READ_LOG,
  },

  ComponentMissing: {
    message: 'the Deployment {subject} is missing from kube-system',
    advice: `${RESTART}, which makes k3s create it again`,
  },
  ComponentScaledToZero: {
    message: '{subject} is unavailable, because its Deployment is scaled to zero',
    advice:
      'run `kubectl -n kube-system scale deployment {subject} --replicas=1`; if a HelmChartConfig, an autoscaler or a GitOps tool sets the zero, change it there instead',
  },
  HelmReleaseFailed: {
    message: "the Helm release {subject} has failed, so its last change hasn't arrived",
    advice:
      'correct its HelmChartConfig; if the cause was elsewhere, run `kubectl -n kube-system delete job helm-install-{subject}`. k3s may then reinstall the chart',
  },
  ComponentStarting: { message: '{subject} is starting' },
  ComponentUnavailable: {
    message: '{subject} is unavailable: it has no ready pod',
    advice: 'find the cause with `kubectl -n kube-system describe pods {subject}`',
  },
  ComponentDegraded: {
    message: "a pod of {subject} doesn't become ready",
    advice: 'find the cause with `kubectl -n kube-system describe pods {subject}`',
  },
  PodSandboxFailing: {
    message: "a pod of {subject} can't start, because its sandbox can't be created (FailedCreatePodSandBox)",
    advice:
      'repair the container runtime or the CNI, or provide the pause image; `kubectl -n kube-system get events -o wide --field-selector reason=FailedCreatePodSandBox` shows the host and the error',
  },
  ImagePullFailing: {
    message: "a pod of {subject} can't start, because its image can't be pulled",
    advice: "check the image's name, and that the hosts can reach its registry or have its archive",
  },
  ImagePullRateLimited: {
    message:
      "a pod of {subject} can't start, because the registry limits pulls of its image (429 Too Many Requests)",
    advice: 'wait, as the kubelet keeps trying, or add a login or a mirror under `registries` in the spec',
  },
  LeaderMissing: {
    message: 'no {subject} is working in {cluster}: its Lease is not renewed',
    advice: 'force a new election with `kubectl -n kube-system delete lease {subject}`',
  },
  ControllerDisabled: {
    message: "{cluster} can't start new pods, because {subject} is set on {host}, outside the spec",
    advice: `remove that option from your own config files there, then ${RESTART}`,
  },
  APIServiceUnavailable: {
    message: "the aggregated API {subject} doesn't answer, which blocks the deletion of namespaces",
    advice:
      'repair its Service, or uninstall the add-on or chart that would create it again; if that is gone already, run `kubectl delete apiservice {subject}`',
  },

  NodeMissing: { message: '{host} has no Node in Kubernetes: it was deleted', remedy: APPLY },
  NodeNotReady: { message: "the Node {host} isn't Ready", advice: READ_LOG },
  NetworkPluginNotReady: {
    message: "the Node {host} isn't Ready, because its network plugin (CNI) isn't configured",
    advice: `with flannel, ${RESTART}; otherwise install or repair the cluster's network plugin`,
  },
  CNIMissing: {
    message: "the Node {host} isn't Ready, because flannel is off and no other CNI runs there",
    advice:
      'install a CNI with the kubeconfig from `drover kubeconfig {cluster}`, or add it to the spec as an add-on with `bootstrap: true`; if there is one, check its pods with `kubectl get pods -A -o wide`',
  },
  NodeUninitialized: {
    message: "pods don't start on {host}, because no cloud controller manager has initialized its Node",
    advice:
      "install your cloud's controller manager, as an add-on with `bootstrap: true`, or read its log if it is installed",
  },
  KubeletNotResponding: { message: "the kubelet on {host} doesn't respond", remedy: APPLY },
  ContainerRuntimeDown: {
    message: "{host} can't start or stop pods, because containerd doesn't respond",
    remedy: APPLY,
  },
  DiskPressure: {
    message: 'the kubelet on {host} is evicting pods, because its disk is nearly full',
    advice: 'free at least 15 % of the disk; the kubelet clears DiskPressure five minutes later',
  },
  MemoryPressure: {
    message: 'the kubelet on {host} is evicting pods, because it is short of memory',
    advice: 'stop or move the processes or pods that use the most, or add memory',
  },
  PIDPressure: {
    message: 'the kubelet on {host} is evicting pods, because it is short of process IDs',
    advice: 'stop the process or pod that starts so many',
  },

  IPForwardingDisabled: {
    message: 'pods on {host} are cut off from the network, because IP forwarding is off ({subject})',
    remedy: APPLY,
  },
  BridgeNetfilterDisabled: {
    message: "pods on {host} can't use Services reliably, because {subject} is off",
    remedy: APPLY,
  },
  FlannelInterfaceMissing: {
    message: 'the pod network on {host} is broken, because {subject} is missing or down',
    remedy: APPLY,
  },
  PodBridgeDown: {
    message: 'pods on {host} are cut off from the network, because the bridge cni0 is down',
    advice: 'run `sudo ip link set cni0 up` on {host}',
  },
  PodBridgeMissing: {
    message: 'pods on {host} are cut off from the network, because the bridge cni0 was deleted',
    advice:
      'run `sudo /usr/local/bin/k3s-killall.sh` on {host}, which stops k3s and its pods; with a read-only /usr it is in /opt/bin',
    remedy: APPLY,
  },
  CNIPluginMissing: {
    message: "{host} can't start new pods, because CNI plugins are missing ({subject})",
    advice:
      "run `sudo sh -c 'cd /var/lib/rancher/k3s/data && mkdir -p cni && for p in {subject}; do ln -s ../current/bin/cni cni/$p; done'` on {host}",
  },
  PodNetworkBlocked: {
    message: 'the pod network carries no traffic between {host} and {subject}',
    advice: 'allow that port in both directions, in the firewalls on the two hosts and between them',
  },
  PodNetworkMtu: {
    message: 'the pod network loses large packets between {host} and {subject}',
    advice:
      'give the node interfaces of all hosts, and the path between them, the same MTU; after lowering it, restart k3s on each host',
  },
  PeerUnreachable: {
    message: "{host} can't reach {subject}, although both Nodes are Ready",
    advice: 'check the routes and firewalls between the two hosts',
  },
  ServiceRulesMissing: {
    message: "Services don't work on {host}, because kube-proxy's rules are missing",
    remedy: APPLY,
  },
  ServiceRouteMissing: {
    message: "Services don't work on {host}, because it has no default route, nor another one to {subject}",
    advice: 'restore the default route of {host}',
  },
  DNSBlockedByPolicy: {
    message: "CoreDNS is ready but doesn't answer {host}, probably because of a NetworkPolicy in kube-system",
    advice:
      'allow port 53 in the policies that `kubectl -n kube-system get networkpolicies` lists, or delete them',
  },
  DNSNotAnswering: {
    message: "cluster DNS at {subject} doesn't answer {host}",
    advice: 'check CoreDNS with `kubectl -n kube-system describe pods -l k8s-app=kube-dns`',
  },
  DNSCacheNotAnswering: {
    message: "the DNS cache on {host} doesn't answer at {subject}",
    advice: 'check its pod with `kubectl -n kube-system describe pods -l k8s-app=node-local-dns`',
  },
  DNSLookupFailing: {
    message: "cluster DNS answers {host}, but can't resolve {subject}",
    advice: 'check the Corefile with `kubectl -n kube-system get configmap coredns -o yaml`',
  },
  DNSServiceMissing: {
    message: 'cluster DNS is down, because the Service kube-dns is missing from kube-system',
    advice: `${RESTART}, which makes k3s create it again`,
  },
} as const satisfies Causes
