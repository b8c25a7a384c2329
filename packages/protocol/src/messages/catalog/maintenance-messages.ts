/** Messages about drains and reboots. */
export const MAINTENANCE_MESSAGES = {
  'step.host.reboot': 'reboot',
  'step.host.reboot.irreversible': "a reboot can't be undone",
  'step.node.cordon': 'keep {host} cordoned until you run drover uncordon {host}',
  'step.node.cordon.irreversible': 'a Node stays cordoned until someone uncordons it',
  'why.reboot': 'a reboot of {host} was requested',
  'why.drain.reboot': '{host} is about to reboot',
  'why.drain.requested': 'a drain of {host} was requested',
  'why.uncordon.rebooted': '{host} is back from its reboot',
  'why.uncordon.requested': 'uncordoning {host} was requested',
  'agent-too-old.reboot': 'a reboot',
  'outline.reboot': 'reboots {count|host}',
  'outline.drain': 'drains {count|host}',
  'outline.uncordon': 'uncordons {count|host}',
  'host.rebooting': '{who} is rebooting {host}',
  'rollout.item.unfinished-run': "its run {run} hasn't finished",
  'rollout.item.no-reboot': 'it needs no reboot',
  'rollout.item.not-free': 'it has joined a cluster or was removed',
  'rollout.item.reboot-overdue':
    "it hasn't returned from its reboot after {seconds/duration}; check its console and power",
  'wait.reboot': 'it is rebooting',
  'wait.reboot.ends': 'its Drover agent reconnects after the reboot',
  'wait.rebooted': 'it has rebooted, and {what}',
  'wait.rebooted.ends': 'k3s is running and its Node is Ready',
  'wait.window.reboot': 'the reboot waits for the upgrade window, {window} ({timeZone})',
  'rebooted.agent': 'its Drover agent has yet to report',
  'rebooted.k3s': "k3s isn't up yet",
  'rebooted.etcd': "its etcd member isn't voting yet",
  'rebooted.api': "the API isn't up yet",
  'rebooted.node': "its Node isn't Ready yet",
  'finding.reboot.overdue':
    "{host} hasn't returned from its reboot after {seconds/duration}, so run {run} reboots no further host",
  'finding.reboot.unhealthy':
    "{host} isn't healthy {seconds/duration} after its reboot ({what}), so run {run} reboots no further host of {cluster}",
  'finding.reboot.unreachable':
    "run {run} can't reboot {host}, because its Drover agent has been unreachable for {seconds/duration}",
  'finding.reboot.new-version':
    'rebooting {host} would switch it from k3s {runs} to {installed}, ahead of its turn in the upgrade of {cluster} and without a rollback',
  'finding.reboot.new-settings':
    "{host} has settings of {cluster} that k3s hasn't started with yet; the reboot applies them, and can't roll them back",
  'finding.reboot.quorum':
    'rebooting {host} would leave {left} of {voters} etcd voters in {cluster}, and quorum needs {quorum}; not voting: {others}',
  'finding.reboot.offline': "{host} can't be rebooted, because its Drover agent is unreachable",
  'finding.reboot.skipped': "{host} isn't rebooted, because its Drover agent is unreachable",
  'finding.reboot.outage.one':
    '{cluster} has one server, so its API is unavailable while {hosts} reboots; pods on other hosts keep running',
  'finding.reboot.outage.two':
    '{cluster} has two servers, and etcd needs both, so its API is unavailable while either reboots; pods on other hosts keep running',
  'finding.reboot.only-node':
    "{host} isn't drained, because no other Node can take its pods; they stop during the reboot",
  'finding.reboot.not-ready': "{host} isn't drained, because its Node isn't Ready or the API is down",
  'finding.reboot.stays-cordoned': '{host} is cordoned, and stays cordoned after its reboot',
  'finding.reboot.coordinator':
    'the coordinator runs on {host}, so the run for {cluster} pauses until it is back or a standby takes over',
  'finding.reboot.k3s-disabled':
    "{host} wouldn't rejoin {cluster} after a reboot, because its k3s unit is disabled",
  'finding.reboot.no-window': 'the spec of {cluster} has no upgrade.window to wait for',
  'finding.drain.last-node': 'no other Node of {cluster} accepts pods, so the evicted pods stay Pending',
  'finding.drain.not-ready': "the Node of {host} isn't Ready, so it is cordoned without evicting its pods",
  'finding.maintenance.no-node': '{host} has no Node in {cluster}',
  'finding.maintenance.api-down': "the API of {cluster} isn't responding",
  'finding.maintenance.replaces-run': "this replaces run {run}, which hasn't finished",
  'finding.maintenance.replaces-waiting':
    'this replaces run {run}, which is waiting for the upgrade window of {cluster}',
  'finding.upgrade-unscheduled':
    "the upgrade of {cluster} to k3s {version} isn't scheduled, because another run replaced the one that waited for the window",
} as const

/** The suggested fixes for those findings. */
export const MAINTENANCE_FIXES = {
  'finding.reboot.overdue':
    "check its console and power, and once it is back, run drover retry {run}; if it's permanently lost, run drover replace host {host}",
  'finding.reboot.unhealthy':
    'find the cause with drover doctor {cluster}, fix it, then run drover retry {run}',
  'finding.reboot.unreachable':
    'check its power and network, and once it is back, run drover retry {run}; to end the run without it, run drover cancel {run}',
  'finding.reboot.new-version':
    'reboot after the upgrade has finished, which drover status {cluster} shows; to upgrade now, remove any upgrade.window from the spec and apply it',
  'finding.reboot.new-settings': 'to restart k3s with them first, run drover apply {cluster}',
  'finding.reboot.quorum':
    'bring back {others} first; drover doctor {cluster} shows how, and a server that is failing can itself be rebooted',
  'finding.reboot.offline': 'check its power and network, and run systemctl status drover-agent there',
  'finding.reboot.skipped': 'when it is back, run drover reboot {host}',
  'finding.reboot.outage.one': 'approve when you can do without the API for a few minutes',
  'finding.reboot.outage.two': 'approve when you can do without the API for a few minutes',
  'finding.reboot.only-node': 'approve when you can do without these pods for a few minutes',
  'finding.reboot.not-ready': 'nothing to do; pods that still run there stop during the reboot',
  'finding.reboot.stays-cordoned': 'to let it accept pods again, run drover uncordon {host}',
  'finding.reboot.coordinator': 'if this command is interrupted, follow the run with drover status {cluster}',
  'finding.reboot.k3s-disabled': 'enable it again with drover apply {cluster}',
  'finding.reboot.no-window': 'set upgrade.window in the spec and apply it, or reboot without --in-window',
  'finding.drain.last-node':
    'approve only if all workloads may stop; drover uncordon {cluster} starts them again',
  'finding.drain.not-ready': 'nothing to do; Kubernetes starts its pods elsewhere after 5 min',
  'finding.maintenance.no-node': 'see why with drover doctor {cluster}',
  'finding.maintenance.api-down': 'see why with drover doctor {cluster}',
  'finding.maintenance.replaces-run':
    'to finish that run first, run drover retry {run}; otherwise repeat the command that started it afterwards',
  'finding.maintenance.replaces-waiting':
    'afterwards, repeat the command that started it, such as drover apply {cluster}',
  'finding.upgrade-unscheduled': 'schedule it again with drover apply {cluster}',
} as const
