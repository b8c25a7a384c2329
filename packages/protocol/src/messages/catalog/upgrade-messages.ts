import { APPLY, RETRY } from '../remedy.ts'
import { type Catalog, fix, IF_HOST_IS_LOST, NO_ACTION } from './definition.ts'

/** Messages about k3s upgrades, and about hosts that missed a run. */
export const UPGRADE_MESSAGES = {
  'why.snapshot.first':
    'this snapshot lets you recover the data as it was before the upgrade from k3s {have} to {want}',
  'step.binary.prepare': 'download k3s {version} and its images for a later upgrade',
  'step.binary.prepare.irreversible': 'what has been downloaded stays for the next attempt',
  'why.binary.prepare': 'the upgrade then needs no download in its window',
  'finding.upgrade-prepared': {
    text: 'the hosts download k3s {version} before the window (hosts ready: {prepared}/{total})',
    fix: NO_ACTION,
  },
  'finding.download-repeated': {
    text: 'run {run} continues by itself once its hosts can download k3s {version}; they try every 10 minutes',
    fix: NO_ACTION,
  },
  'finding.preparation-failed': {
    text: "the upgrade to k3s {version} can't be prepared on {hosts}: {why}",
    fix: 'remove that cause before the window opens; Drover tries again within an hour, and the upgrade starts in any case',
  },
  'finding.drain-held': {
    text: "{host} can't be drained in run {run}, and accepts pods again: {message}",
    ...fix`remove the cause, then run ${RETRY}; or have its pods deleted anyway: drover retry {run} --force-drain {host}`,
  },
  'finding.late-pods': {
    text: "pods that were ready on {host} before its k3s was upgraded aren't now: {pods}",
    fix: "see why with kubectl describe pod; if the new k3s isn't the reason, fix or delete them",
  },
  'finding.line-ends': {
    text: 'cluster {cluster} runs k3s {line}, which Kubernetes supports until {date}; after that only {next} and later get security fixes',
    fix: 'set k3s.version to {next} in the spec of {cluster} and apply it',
  },
  'finding.downgrade': {
    text: "k3s can't be downgraded from {have} to {want}",
    fix: 'set k3s.version to {have} or later, or restore the snapshot from before the upgrade with drover restore {cluster} --snapshot NAME --with-k3s',
  },
  'finding.goes-back': {
    text: 'k3s on {host} is rolled back from {have} to {want}',
    fix: NO_ACTION,
  },
  'finding.way-back': {
    text: 'if k3s {want} causes trouble, you can roll back to {have} and keep all data',
    fix: 'set k3s.version to {have} and apply again',
  },
  'finding.no-way-back': {
    text: "{cluster} can't be downgraded from k3s {want} to {have} later: the only way to roll back is to restore {snapshot}, a snapshot that Drover takes first",
    fix: 'nothing to do now; later it would be drover restore {cluster} --snapshot {snapshot} --with-k3s',
  },
  'finding.other-upgrader': {
    text: '{what} may upgrade this k3s too, and undo what Drover does',
    fix: 'if it upgrades k3s, remove it first: kubectl get plans.upgrade.cattle.io -A lists such plans',
  },
  'finding.pinned-template': {
    text: '{file} on {host} names the folder of the k3s that runs now: after the upgrade, pods fail to start there',
    fix: 'in {file} on {host}, put {{ template "base" . }} in the place of what k3s wrote, and keep only your own settings',
  },
  'finding.manifests-undone': {
    text: 'k3s restarts on {host} and rewrites its own manifests in {folder}, which undoes the manual changes to {files}',
    fix: 'to keep it, put settings of traefik into a HelmChartConfig and those of coredns into the ConfigMap coredns-custom, both in kube-system; for others, list the file without .yaml under disable in serverOptions, and keep your copy under another name in {folder}',
  },
  'finding.not-drained': {
    text: "{host} isn't drained: no other host could take its pods",
    fix: 'nothing to do; its pods keep running while k3s restarts',
  },
  'finding.missed-turn': {
    text: '{host} was unreachable during a run, and missed changes to cluster {cluster} (k3s there: {have}; in the spec: {want})',
    fix: 'turn it on, and Drover catches up there automatically, or take it out of the spec and apply that',
    ...IF_HOST_IS_LOST,
  },
  'finding.catch-up-blocked': {
    text: "{host} is back, but Drover can't automatically apply the changes that it missed in cluster {cluster}: {why}",
    ...fix`run ${APPLY}, and approve the plan`,
    condition: { type: 'MatchesSpec', reason: 'CatchUpBlocked', hasCommand: true },
  },
  'finding.etcd-first': {
    text: 'etcd in k3s {want} can bring back members that were removed under {have}, and the cluster would lose its quorum; {first} cleans them up first',
    fix: 'set k3s.version to {first} and apply, then to {want} and apply again',
  },
  'finding.etcd-patch-first': {
    text: "k3s {want} has etcd 3.7, which needs etcd 3.6.11 or later on all servers first: {first} has that, and {have} doesn't",
    fix: 'set k3s.version to {first} or a later patch release and apply, then to {want} and apply again',
  },
  'finding.etcd-may-crash': {
    text: "etcd in k3s {want} crashes on log entries that etcd 3.5 may have left, and a server can't be rolled back from it; {first} has the fix",
    fix: 'set k3s.version to {first} or a later patch release',
  },
  'finding.skips-minor': {
    text: 'going from k3s {have} to {want} skips a minor version: upgrade to {next} first',
    fix: 'set k3s.version to {next}, which means its newest release, and apply; then to {want}, and apply again',
  },
  'finding.removed-api.manifest': {
    text: "add-on {addon} has {objects} in {apiVersion}, which Kubernetes {since} removed ({instead}), so k3s can't apply its manifest",
    fix: "change the manifest of {addon}; a newer API version's fields may differ",
  },
  'finding.crds.old-traefik': {
    text: 'k3s {version} has Traefik 3, and would delete the API group traefik.containo.us with its objects: {objects}',
    fix: 'create them again with apiVersion traefik.io/v1alpha1, then delete the old ones; to list them, run kubectl get {crds} -A',
  },
  'finding.crds.deleted': {
    text: 'the Traefik chart of k3s {version} lacks CRDs that are in use, so Helm would delete their objects: {objects}',
    fix: 'choose a k3s release whose chart has these CRDs, or save and delete the objects; to save them, run kubectl get {crds} -A -o yaml',
  },
  'finding.crds.taken': {
    text: 'k3s {version} would replace the Gateway API CRDs that you have installed with its own, which lack the experimental fields and the alpha versions. They are in use: {objects}',
    fix: 'add gateway-api-crd to disable in serverOptions; or, to hand them over to k3s, run kubectl annotate crd {crds} meta.helm.sh/release-name=gateway-api-crd --overwrite',
  },
  'finding.crds.not-taken': {
    text: "k3s {version} can't install its chart gateway-api-crd, because these CRDs exist and don't belong to it: {crds}",
    fix: 'add gateway-api-crd to disable in serverOptions; or, to replace them with those of k3s, which lack the experimental fields and the alpha versions, run kubectl label crd {crds} app.kubernetes.io/managed-by=Helm --overwrite && kubectl annotate crd {crds} meta.helm.sh/release-name=gateway-api-crd meta.helm.sh/release-namespace=kube-system --overwrite',
  },
  'finding.crds.unused-taken': {
    text: 'k3s {version} replaces the Gateway API CRDs that you have installed with its own; they have no objects',
    fix: 'to keep yours, add gateway-api-crd to disable in serverOptions',
  },
  'finding.removed-api.helm': {
    text: "Helm release {release} has {objects} in {apiVersion}, which Kubernetes {since} removed ({instead}), so Helm can't upgrade the release on that version",
    fix: "first upgrade it to a chart that doesn't use {apiVersion}; once that API is gone, repair the release with the Helm plugin mapkubeapis",
  },
  'finding.removed-api.more': {
    text: "Helm releases have more objects of removed APIs, which aren't listed ({count})",
    fix: 'upgrade the listed releases, and then repeat this command',
  },
  'finding.removed-api.unread': {
    text: "the record of Helm release {release} can't be decoded, so it wasn't checked for removed APIs",
    fix: 'check its manifest yourself, which the get manifest command of Helm prints',
  },
  'finding.removed-api.client': {
    text: 'since k3s last started on {hosts}, a client has requested {api}, which Kubernetes {since} removed ({instead})',
    fix: "first update that client, unless it is one of Kubernetes' own controllers; an audit log names it, in the events with the annotation k8s.io/deprecated",
  },
  'why.drain.upgrade': 'pods of {host} move elsewhere while k3s is upgraded there',
  'why.uncordon': 'Drover cordoned {host} for an upgrade',
} satisfies Catalog
