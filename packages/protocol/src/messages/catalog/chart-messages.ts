/** Messages about the Helm charts of add-ons. */
export const CHART_MESSAGES = {
  'step.chart.restart': 'run the Helm job of add-on {name} again',
  'step.chart.restart.irreversible': 'k3s starts a new job at once',
  'step.chart.rollback': 'roll add-on {name} back to its last working revision',
  'step.chart.rollback.irreversible': 'a retry applies the change again',
  'why.chart.restart': 'it has failed: {why}',
  'why.chart.rollback': "the change didn't become ready: {why}",
  'wait.chart.failed':
    'add-on {name} has failed: {why}. Nothing was deleted. Fix the cause and retry, or correct the spec and apply it',
  'wait.chart.rolling-back':
    "add-on {name} is being rolled back, because its change didn't become ready: {why}",
  'wait.chart.rolled-back':
    "add-on {name} was rolled back and works as before, because its change didn't become ready: {why}. Fix the cause and retry, or correct the spec and apply it",
  'wait.chart.rollback-failed':
    "add-on {name} was rolled back, because its change didn't become ready: {why}. The rollback has failed too: {now}. Fix the cause and retry",
  'wait.chart.locked': `Longhorn stays until you confirm that its volumes may be deleted: kubectl -n longhorn-system patch settings.longhorn.io deleting-confirmation-flag --type merge -p '{"value":"true"}'`,
  'wait.chart.locked.ends': 'its removal is confirmed',
  'agent-too-old.chart': 'the chart of add-on {name}',
  'finding.chart-version': 'add-on {name} changes from version {from} to {to}',
  'finding.chart-pin':
    'add-on {name} changes from version {from} to {to}, the default of this Drover release',
  'finding.chart-downgrade':
    'add-on {name} goes back from version {from} to {to}, which may not read data that {from} has written',
  'finding.addon-values': 'this release of Drover changes these values of the add-on {name}: {paths}',
  'finding.addon-retyped':
    'these values of the add-on {name} change their type, because Helm now gets quoted words such as "no" as text: {paths}',
  'finding.chart-crds':
    "Helm doesn't upgrade the CRDs in a chart's crds folder, so any that add-on {name} has stay at version {from}. To see the new ones: helm show crds {chart} --version {to}",
  'finding.longhorn-downgrade': "Longhorn can't go back from version {from} to {to}",
  'finding.longhorn-skips':
    "Longhorn can't go from version {from} to {to}: it upgrades one minor version at a time, and {next} is next",
  'finding.chart-namespace': "add-on {name} is installed in namespace {from}, and Helm can't move it to {to}",
  'finding.chart-replaced':
    'add-on {name} is installed from chart {from}. Changing it to {to} deletes each object that {to} lacks, volume claims too',
  'finding.chart-removed':
    "removing add-on {name} deletes its chart's objects, also its volume claims with their data. Namespace {namespace}, the claims of StatefulSets, CRDs from the chart's crds folder and objects marked to be kept stay",
  'finding.addon-remains': 'after add-on {name} is removed, namespace {namespace} stays{rest}',
  'finding.traefik-returns':
    "k3s's own Traefik returns, and can't be installed while the CRDs of add-on traefik belong to no Helm release",
  'finding.addon-update': 'this Drover release has an update for add-on {name} of cluster {cluster}',
  'finding.addon-rolled-back':
    "add-on {name} of cluster {cluster} was rolled back and differs from the spec, whose change didn't become ready: {why}",
} as const

export const CHART_FIXES = {
  'finding.chart-version': "read the chart's upgrade notes before you approve this plan",
  'finding.chart-pin': 'to stay on it, add version: {from} to the add-on',
  'finding.chart-downgrade': "back up the add-on's data before you approve this plan",
  'finding.addon-values': "to keep one of them, set it in the add-on's values",
  'finding.addon-retyped': 'for a switch, write true or false without quotes',
  'finding.chart-crds':
    'if the upgrade notes ask for it, first apply them: helm show crds {chart} --version {to} | kubectl apply --server-side --force-conflicts -f -',
  'finding.longhorn-downgrade': 'set version: {from} or a later one',
  'finding.longhorn-skips': 'set version to the newest {next} release, apply that, and continue from there',
  'finding.chart-namespace':
    'set namespace: {from}; or back up its data, remove the add-on, and add it with the next apply',
  'finding.chart-replaced':
    'approve this only if the chart was renamed; otherwise give the add-on a new name',
  'finding.chart-removed':
    'back up what you need before you approve this plan; kubectl get pvc -n {namespace} lists the claims',
  'finding.addon-remains': 'delete what you no longer need with kubectl',
  'finding.traefik-returns':
    "before you approve this plan, hand them over: kubectl get crd -o name | grep 'traefik.io$' | xargs -I CRD sh -c 'kubectl label --overwrite CRD app.kubernetes.io/managed-by=Helm && kubectl annotate --overwrite CRD meta.helm.sh/release-name=traefik-crd meta.helm.sh/release-namespace=kube-system'",
  'finding.addon-update': 'to see and approve it, run drover apply {cluster}',
  'finding.addon-rolled-back': 'correct the spec, or undo the change in it, and run drover apply -f SPEC',
} as const
