import { APPLY } from '../remedy.ts'
import { type Catalog, fix } from './definition.ts'

const RENAME_INITIATOR =
  'run this on {host} while it has no iSCSI volume attached: echo "InitiatorName=$(sudo iscsi-iname)" | sudo tee /etc/iscsi/initiatorname.iscsi && sudo systemctl restart iscsid'

/** Messages about add-ons. */
export const ADDON_MESSAGES = {
  'why.manifests': "the manifests of {names} on {host} don't match the spec",
  'why.manifests.leaving': "add-on {names} isn't in the spec any more",
  'why.manifests.handed-over': 'add-on {names} is handed over to another tool',
  'why.manifests.changed': 'someone has changed the manifests of {names} on {host}',
  'why.packages': 'add-on {name} needs them on {host}',
  'wait.manifest': "add-on {name} isn't ready yet",
  'wait.manifest.why': "add-on {name} isn't ready yet: {why}",
  'wait.manifest.ends': 'k3s has applied it, and any pods of it are ready',
  'wait.manifest.gone': 'the resources of add-on {name} are being deleted',
  'wait.manifest.gone.why': 'the resources of add-on {name} are being deleted: {why}',
  'wait.manifest.gone.ends': 'they are all gone',
  'finding.pool-taken': {
    text: '{ip} in the pool {pool} is the address of {whose}',
    fix: 'choose a range without it',
  },
  'finding.pool-used': {
    text: 'something already answers at {ips} in the pool {pool} (probed from {host})',
    fix: 'choose a range without them, or turn off what answers there',
  },
  'finding.pool-cloud': {
    text: "{host} runs in {cloud}, whose network doesn't pass ARP: the pool {text} would be unreachable",
    fix: "remove metallb: k3s's ServiceLB answers on the addresses of the hosts themselves",
  },
  'finding.port-clash': {
    text: '{one} and {other} both need {port} on every host, and only one of them can have it',
    fix: 'give one of them another port, or remove it; web servers can share ports by an Ingress',
  },
  'finding.port-shared': {
    text: "{one} and {other} both need {port} of their host, so they can't run on the same one",
    fix: 'give one of them another port, or make sure that each has a host of its own',
  },
  'finding.chart-not-cached': {
    text: "the chart of add-on {name} isn't in the coordinator's cache",
    fix: 'import the bundle that this spec came with: drover artifacts import FOLDER',
  },
  'finding.pool-outside': {
    text: 'the pool {pool} is in none of the networks of the hosts: {networks}',
    fix: 'choose free addresses of one of these networks, outside the DHCP range of your router',
  },
  'finding.pool-partly': {
    text: "the pool {pool} is outside the network of {hosts}, which can't answer for its addresses",
    fix: 'expect Services to be reachable only while a host of that network runs them',
  },
  'finding.addon-late': {
    text: "add-on {name} of cluster {cluster} isn't ready",
    ...fix`run ${APPLY}, and watch the run`,
    condition: { type: 'AddonsAvailable', reason: 'AddonUnavailable' },
  },
  'finding.addon-late.why': {
    text: "add-on {name} of cluster {cluster} isn't ready: {why}",
    ...fix`look at it with kubectl describe pod and kubectl logs; then run ${APPLY}, which also restarts a failed Helm job`,
    condition: { type: 'AddonsAvailable', reason: 'AddonUnavailable' },
  },
  'finding.addon-changed': {
    text: 'someone has changed the manifests of add-on {name} on {hosts}',
    ...fix`to undo the change, run ${APPLY}; to keep the change, put it into the spec first`,
    condition: { type: 'MatchesSpec', reason: 'AddonChanged', hasCommand: true },
  },
  'finding.addon-unrecorded': {
    text: "the servers of {cluster} have a version of add-on {name} that the stored spec lacks, as after a restore of the coordinator's database",
    fix: 'apply your newest spec file or template again. The stored spec would delete the objects that only this version has',
    condition: { type: 'MatchesSpec', reason: 'AddonUnrecorded' },
  },
  'finding.addon-unrecorded.deleted': {
    text: 'the servers have a version of add-on {name} that this spec lacks. This deletes the objects that only that version has, including all their data',
    fix: 'to keep them, apply the spec or template that has that version instead',
  },
  'finding.addon-claims': {
    text: 'this deletes {objects} of add-on {name}, and with that the data of {claims}',
    fix: "to keep the data, leave that in the spec, or replace the add-on's fields with managed: false. To delete it, apply the spec with --discard-claims {names}",
  },
  'finding.addon-claims.unread': {
    text: "this deletes objects of the add-ons {names}, and Drover can't tell whether claims go with them: {why}",
    fix: 'leave them in the spec until a server answers. If the Drover agents are older than the coordinator, run drover upgrade agents',
  },
  'finding.addon-claims.unknown': {
    text: "this deletes objects of the add-ons {names}, and Drover can't tell whether the data of {claims} goes with them: {why}",
    fix: 'leave them in the spec until a server can tell. To risk that data, apply the spec with --discard-claims {claims}',
  },
  'finding.addon-claims.kept': {
    text: 'the data of {claims} stays, even if add-on {name} no longer renders it',
    fix: 'to let Helm delete what the chart no longer renders, apply the spec with --discard-claims {claims}',
  },
  'finding.addon-data': {
    text: 'this deletes {what} of add-on {name}, including all their data',
    fix: 'back up what you need before you approve this plan',
  },
  'finding.longhorn-lacks': {
    text: "{host} lacks {missing}, which Longhorn's volumes need",
    fix: 'run this on {host}: sudo apt install open-iscsi nfs-common (RHEL: sudo dnf install iscsi-initiator-utils nfs-utils), then sudo systemctl enable --now iscsid',
  },
  'finding.longhorn-module': {
    text: "the kernel of {host} has no module iscsi_tcp, so Longhorn can't attach volumes there",
    fix: 'install the extra modules of its kernel, on Ubuntu with: sudo apt install linux-modules-extra-$(uname -r)',
  },
  'finding.longhorn-room': {
    text: '{host} has only {gb} GiB free for volumes, and Longhorn leaves a quarter of each disk unused',
    fix: 'mount a larger disk with ext4 or XFS at /var/lib/longhorn on {host}',
  },
  'finding.longhorn-multipath': {
    text: "multipathd on {host} can take the disks of Longhorn's volumes, which then can't be mounted",
    fix: 'if no disk on {host} has several paths, run this there: sudo systemctl disable --now multipathd.socket multipathd; otherwise add the vendor IET to the blacklist in /etc/multipath.conf',
  },
  'finding.longhorn-small': {
    text: '{host} has {memoryMb} MiB of memory and {cpus|CPU}, and Longhorn recommends 4 GiB and 4 CPUs',
    fix: 'give it more, or expect slow rebuilds and little room for other pods',
  },
  'finding.longhorn-faulted-upgrade': {
    text: 'an upgrade of Longhorn can lose its faulted volumes: {volumes}',
    fix: 'salvage, restore or delete them first; to list them, run kubectl get volumes.longhorn.io -A',
  },
  'finding.longhorn-shutdown-order': {
    text: 'a poweroff stops Longhorn together with the pods that use its volumes, which can damage their data',
    ...fix`update the Drover agents with drover upgrade agents, then run ${APPLY}, which restarts k3s`,
    isAdvice: true,
  },
  'finding.longhorn-restore': {
    text: "Longhorn's records of volumes and replicas go back to the snapshot, but their data doesn't. {risk}",
    fix: 'back up those volumes first, or choose a newer snapshot; afterwards, check them with kubectl get volumes.longhorn.io -A',
  },
  'longhorn-restore.newer': 'These are newer than the snapshot, and will vanish: {volumes}.',
  'longhorn-restore.rebuilt':
    'These have had all their replicas replaced since, and will have no valid one: {volumes}.',
  'longhorn-restore.unknown':
    "Volumes that are newer than the snapshot will vanish, and those whose replicas were all replaced since will have no valid one. They can't be listed now; the last known volumes are: {volumes}.",
  'longhorn-restore.none': 'Each present volume has a replica that the snapshot knows.',
  'finding.longhorn-evicts': {
    text: 'these Longhorn volumes have healthy replicas only on {hosts}: {volumes}. The drain waits until Longhorn has rebuilt them on another host',
    fix: 'make sure that a host that stays has enough free disk space for them',
  },
  'finding.longhorn-loses': {
    text: "the cluster would lose these Longhorn volumes: {volumes}. They have healthy replicas only on {hosts}, and Drover can't evict replicas from a Node that is cordoned or not Ready",
    fix: 'get {hosts} Ready and uncordoned, and plan again, or delete the volumes; those of a lost host return only from backups',
  },
  'finding.longhorn-leaves': {
    text: 'Longhorn is removed, and all its volumes with it; it refuses that until you confirm it there',
    fix: `back up what you need, then run: kubectl -n longhorn-system patch settings.longhorn.io deleting-confirmation-flag --type merge -p '{"value":"true"}'`,
  },

  // Helm charts.
  'step.chart.restart': 'run the Helm job of add-on {name} again',
  'step.chart.restart.irreversible': 'k3s starts a new job at once',
  'step.chart.rollback': 'roll add-on {name} back to its last working revision',
  'step.chart.rollback.irreversible': 'a retry applies the change again',
  'step.volume.keep': 'make Helm keep the PVCs of add-on {name}',
  'step.volume.keep.irreversible': 'the annotations stay, and only keep Helm from deleting data',
  'why.volume.keep': "Helm deletes a PVC that its chart's new version or values no longer render",
  'why.chart.restart': 'it has failed: {why}',
  'why.chart.rollback': "the change didn't become ready: {why}",
  'wait.chart.failed':
    'add-on {name} has failed: {why}. Nothing was deleted. Fix the cause and retry, or correct the spec and apply it',
  'wait.chart.has-data':
    "the new version of add-on {name} isn't ready: {why}. It wasn't rolled back, because it may have migrated the data in its claims. Fix the cause and retry. To go back instead, apply the spec with the earlier version, and if that can't read the data, restore a backup from before the change: drover get volumes {cluster} lists them",
  'wait.chart.rolling-back':
    "add-on {name} is being rolled back, because its change didn't become ready: {why}",
  'wait.chart.rolled-back':
    "add-on {name} was rolled back and works as before, because its change didn't become ready: {why}. Fix the cause and retry, or correct the spec and apply it",
  'wait.chart.rollback-failed':
    "add-on {name} was rolled back, because its change didn't become ready: {why}. The rollback has failed too: {now}. Fix the cause and retry",
  'wait.chart.locked': `Longhorn stays until you confirm that its volumes may be deleted: kubectl -n longhorn-system patch settings.longhorn.io deleting-confirmation-flag --type merge -p '{"value":"true"}'`,
  'wait.chart.locked.ends': 'its removal is confirmed',
  'finding.pods-displaced': {
    text: 'beside the memory reserve, {node} has no room for {pods}, so its kubelet will stop those pods',
    fix: 'unless other Nodes can take them, lower their requests first, or set a smaller reserve with kubelet-arg kube-reserved',
  },
  'finding.kubelet-own-memory': {
    text: '{source} sets {settings} on {hosts}, which overrides that part of reserveMemory',
    fix: 'keep it if it protects enough memory, or remove it',
  },
  'finding.kubelet-shutdown-conflict': {
    text: '{source} sets {settings} on {hosts}, which conflicts with shutdownGraceSeconds, so pods may get less time to stop, or none',
    fix: 'remove either that setting or shutdownGraceSeconds',
  },
  'finding.failover-unwatched': {
    text: 'workload failover is off for {nodes}, which no other server reaches on port 10250. After a power cut there, pods are replaced only after six minutes',
    fix: 'allow port 10250/tcp from the servers. Behind NAT, give such a Node no workload that must fail over quickly',
    isAdvice: true,
  },
  'finding.failover-single-replica': {
    text: '{name} stays on one host, because it has a certificate resolver or a volume claim, or because its updates need a free Node',
    fix: 'use cert-manager instead of a resolver. With host ports, hostNetwork or anti-affinity, set updateStrategy.rollingUpdate.maxUnavailable to 1. To hide this notice, set deployment.replicas in its HelmChartConfig',
    isAdvice: true,
  },
  'finding.chart-version': {
    text: 'add-on {name} changes from version {from} to {to}',
    fix: "read the chart's upgrade notes before you approve this plan",
  },
  'finding.chart-pin': {
    text: 'add-on {name} changes from version {from} to {to}, the default of this Drover release',
    fix: 'to stay on it, add version: {from} to the add-on',
  },
  'finding.chart-downgrade': {
    text: 'add-on {name} goes back from version {from} to {to}, which may not read data that {from} has written',
    fix: "back up the add-on's data before you approve this plan",
  },
  'finding.addon-values': {
    text: 'this release of Drover changes these values of the add-on {name}: {paths}',
    fix: "to keep one of them, set it in the add-on's values",
  },
  'finding.addon-retyped': {
    text: 'these values of the add-on {name} change their type, because Helm now gets quoted words such as "no" as text: {paths}',
    fix: 'for a switch, write true or false without quotes',
  },
  'finding.chart-crds': {
    text: "Helm doesn't upgrade the CRDs in a chart's crds folder, so any that add-on {name} has stay at version {from}. To see the new ones: helm show crds {chart} --version {to}",
    fix: 'if the upgrade notes ask for it, first apply them: helm show crds {chart} --version {to} | kubectl apply --server-side --force-conflicts -f -',
  },
  'finding.longhorn-downgrade': {
    text: "Longhorn can't go back from version {from} to {to}",
    fix: 'set version: {from} or a later one',
  },
  'finding.longhorn-skips': {
    text: "Longhorn can't go from version {from} to {to}: it upgrades one minor version at a time, and {next} is next",
    fix: 'set version to the newest {next} release, apply that, and continue from there',
  },
  'finding.chart-namespace': {
    text: "add-on {name} is installed in namespace {from}, and Helm can't move it to {to}",
    fix: 'set namespace: {from}; or back up its data, remove the add-on, and add it with the next apply',
  },
  'finding.chart-replaced': {
    text: 'add-on {name} is installed from chart {from}. Changing it to {to} deletes each object that {to} lacks',
    fix: 'approve this only if the chart was renamed; otherwise give the add-on a new name',
  },
  'finding.chart-removed': {
    text: "removing add-on {name} deletes its chart's objects. Namespace {namespace}, the claims of StatefulSets, CRDs from the chart's crds folder and objects marked to be kept stay",
    fix: 'back up what you need before you approve this plan',
  },
  'finding.addon-handed-over': {
    text: 'add-on {name} keeps its objects, and Drover no longer updates or checks it',
    fix: 'manage its objects with your own tool from now on',
  },
  'finding.chart-handed-over': {
    text: 'add-on {name} keeps its objects, and Drover no longer updates or checks it. k3s still manages its Helm release, through the HelmChart {release}',
    fix: 'manage that HelmChart with your own tool: kubectl -n kube-system get helmchart {release} -o yaml',
  },
  'finding.cached-chart-handed-over': {
    text: 'the servers delete their copy of the chart of add-on {name}, so its next Helm job fails unless the HelmChart {release} names a repository',
    fix: 'after this plan, set its repo, chart and version: kubectl -n kube-system edit helmchart {release}',
  },
  'finding.hand-over-unproven': {
    text: 'new boxes still get a revision that installs add-on {name}, so removing it from the template would later delete its objects there',
    fix: 'keep it in the template with managed: false, until a rollout of that has finished with a healthy box',
  },
  'finding.hand-over-unfinished': {
    text: "the hand-over of add-on {name} hasn't reached {hosts}, so removing it from the spec would delete its objects",
    fix: 'keep it in the spec with managed: false, and apply that while all servers are online',
  },
  'finding.addon-taken-back': {
    text: 'Drover installs add-on {name} again, and overwrites what another tool has changed in its objects',
    fix: 'first make that tool stop managing them, and check that the spec has the version that runs now',
  },
  'finding.addon-remains': {
    text: 'after add-on {name} is removed, namespace {namespace} stays{rest}',
    fix: 'delete what you no longer need with kubectl',
  },
  'finding.traefik-returns': {
    text: "k3s's own Traefik returns, and can't be installed while the CRDs of add-on traefik belong to no Helm release",
    fix: "before you approve this plan, hand them over: kubectl get crd -o name | grep 'traefik.io$' | xargs -I CRD sh -c 'kubectl label --overwrite CRD app.kubernetes.io/managed-by=Helm && kubectl annotate --overwrite CRD meta.helm.sh/release-name=traefik-crd meta.helm.sh/release-namespace=kube-system'",
  },
  'finding.traefik-values-renamed': {
    text: 'the Traefik chart of k3s {version} would ignore these values of your HelmChartConfig: {values}',
    fix: 'set each under both names, and apply that with the k3s version that runs now. Then upgrade, and remove the old names afterwards',
  },
  'finding.traefik-values-removed': {
    text: "the Traefik chart of k3s {version} can't read these values of your HelmChartConfig, and no form of them suits both charts: {values}",
    fix: "replace them with additionalArguments or with Traefik's custom resources, such as IngressRoute and Middleware, and apply that with the k3s version that runs now. Then upgrade",
  },
  'finding.traefik-chart-unknown': {
    text: "Drover hasn't compared the Traefik chart of k3s {version} with the one that runs now, and Helm silently ignores any values of your HelmChartConfig that it has renamed",
    fix: "check your values against the chart's release notes before you approve this plan; to see them, run kubectl -n kube-system get helmchartconfig traefik -o yaml",
  },
  'finding.addon-update': {
    text: 'this Drover release has an update for add-on {name} of cluster {cluster}',
    ...fix`to see and approve it, run ${APPLY}`,
  },
  'finding.addon-rolled-back': {
    text: "add-on {name} of cluster {cluster} was rolled back and differs from the spec, whose change didn't become ready: {why}",
    fix: 'correct the spec, or undo the change in it, and run drover apply -f SPEC',
    condition: { type: 'MatchesSpec', reason: 'AddonRolledBack' },
  },
  'finding.chart-stuck': {
    text: 'k3s has tried to install the chart {chart} in cluster {cluster} for more than 10 minutes, without success',
    fix: 'see why with kubectl logs job/helm-install-{chart} -n kube-system; k3s tries again automatically',
    condition: { type: 'ComponentsAvailable', reason: 'ChartInstallFailing' },
  },

  // The settings of the built-in add-ons.
  'finding.metallb-no-pool': {
    text: 'metallb turns off ServiceLB and has no pool, so Services of type LoadBalancer get no address',
    fix: 'add pool with free addresses of your network, unless a manifest brings an IPAddressPool',
  },
  'finding.pools-overlap': {
    text: 'the pools {one} and {other} overlap, which MetalLB rejects',
    fix: 'list each address only once',
  },
  'finding.metallb-excluded': {
    text: 'every Node has the label {label}, so MetalLB announces no address',
    fix: 'remove the label, or set speaker.ignoreExcludeLB: true in the values of metallb',
  },
  'finding.two-load-balancers': {
    text: 'kube-vip in add-on {name} has svc_enable=true, so it and {other} both set the addresses of Services of type LoadBalancer',
    fix: 'set svc_enable to false; or add servicelb to disable under options, and use no metallb',
  },
  'finding.example-email': {
    text: "Let's Encrypt refuses the example address {email}",
    fix: 'set email to your own address, or remove it to get no issuers',
  },
  'finding.issuers-no-ingress': {
    text: "cert-manager's issuers answer challenges through Traefik, which this cluster doesn't run",
    fix: 'add the add-on traefik; or remove email, and bring issuers for your ingress in a manifest',
  },
  'finding.monitoring-before-longhorn': {
    text: "monitoring is installed before longhorn, so Prometheus can't get a Longhorn volume",
    fix: 'list longhorn before monitoring',
  },
  'finding.monitoring-no-class': {
    text: 'local-storage is disabled, so Prometheus gets no volume unless the cluster has another default storage class',
    fix: 'list longhorn before monitoring, or set its value prometheus.prometheusSpec.storageSpec',
  },
  'finding.monitoring-no-receiver': {
    text: 'the alerts of monitoring reach nobody, because Alertmanager has no receiver',
    fix: 'add one under its value alertmanager.config, as the add-ons guide shows',
  },
  'finding.addon-tainted': {
    text: 'every host is tainted, and add-on {name} tolerates no taint, so it would get no pods',
    fix: "add a host without a taint, or set tolerations in the add-on's values",
  },
  'finding.ingress-class-taken': {
    text: "the cluster has an IngressClass traefik that add-on traefik can't take over; its chart would fail after k3s's Traefik is gone",
    fix: 'if nothing else uses it, run: kubectl delete ingressclass traefik; otherwise give the add-on another ingressClass.name in its values',
  },
  'finding.longhorn-tainted': {
    text: "every host is tainted, and Longhorn's tolerations don't apply to its CSI driver and instance managers",
    fix: 'also set its value defaultSettings.taintToleration, such as key=value:NoSchedule',
  },
  'finding.longhorn-encryption': {
    text: "{host} lacks cryptsetup or dmsetup, so Longhorn flags its Node and can't encrypt volumes there",
    fix: 'run this on {host}: sudo apt install cryptsetup-bin dmsetup (RHEL: sudo dnf install cryptsetup device-mapper)',
  },
  'finding.iscsi-unnamed': {
    text: "{host} has no iSCSI initiator name, so Longhorn can't attach volumes there",
    fix: RENAME_INITIATOR,
  },
  'finding.iscsi-cloned': {
    text: '{host} has the same iSCSI initiator name as another host: {name}',
    fix: RENAME_INITIATOR,
  },
} satisfies Catalog
