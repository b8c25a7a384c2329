import { APPLY, CANCEL, createRemedy, RETRY } from '../remedy.ts'
import { type Catalog, fix, IF_HOST_IS_LOST, NO_ACTION, orElse } from './definition.ts'

/** Messages about the maintenance of hosts. */
export const MAINTENANCE_MESSAGES = {
  // Declaring a host off.
  'step.node.declare-off': 'mark {host} as out of service, which frees its pods and volumes',
  'step.node.declare-off.irreversible': 'Kubernetes deletes the pods',
  'step.node.reinstate': 'remove the out-of-service taint from {host}',
  'step.node.reinstate.irreversible': 'only a person can declare a host off again',
  'why.declare-off': '{who} declared {host} off',
  'why.reinstate.returned': '{host} is back, so it is no longer declared off',
  'why.reinstate.requested': '{who} withdrew the declaration that {host} is off',
  'finding.declared-off': {
    text: '{host} is declared off, so its pods and volumes are free to move',
    fix: 'start it again, which undoes that',
    ...IF_HOST_IS_LOST,
  },
  'finding.declared-off.returned': {
    text: '{host} is back, but takes no pods until Drover has removed its out-of-service taint',
    fix: 'that takes about 15 s; if it lasts, run drover declare-off {host} --undo',
  },

  // Drains and reboots.
  'step.host.reboot': 'reboot',
  'step.host.power-off': 'power off',
  'why.power-off': 'a shutdown of {cluster} was requested',
  'why.snapshot.shutdown': 'the cluster is about to be shut down',
  'wait.shutdown': 'the cluster is shutting down',
  'wait.shutdown.deadline': 'they are off, or {minutes} min have passed',
  // Only in plans from before 0.25.0.
  'wait.shutdown.off': 'the cluster is shut down',
  'wait.shutdown.ends': 'its hosts are turned on, in any order',
  'finding.shutdown': {
    text: "Drover can't turn the hosts of {cluster} on again: that takes their power buttons, or the return of power",
    fix: 'make sure that someone can reach them',
  },
  'finding.shutdown.unreachable': {
    text: "{host} is unreachable, so it isn't powered off",
    fix: 'if it is still running, run poweroff there',
  },
  'finding.shutdown.coordinator': {
    text: "the coordinator runs on {host}, which goes last; the CLI doesn't work until it is on again",
    fix: 'turn it on together with the others',
  },
  'finding.shutdown.interrupts': {
    text: 'run {run} is interrupted. If it is at work, it continues once the hosts are on again',
    ...fix`if it shouldn't, run ${CANCEL} first`,
  },
  'shutdown.host.failed': "{host} wasn't powered off: {why}",
  'shutdown.host.on': '{host} was still on at the deadline',
  'shutdown.host.unreachable': "{host} couldn't be reached, and may still be on",
  'finding.shutdown.incomplete': {
    text: 'the shutdown of {cluster} is incomplete: {verdicts}',
    fix: 'run poweroff there, or try again with drover shutdown {cluster}',
  },
  'finding.shutdown.failed': {
    text: "{host} wasn't powered off: {why}",
    fix: 'run poweroff there, or try again with drover shutdown {cluster}',
  },
  'finding.shutdown.stayed-on': {
    text: '{host} is still on, although {cluster} was shut down',
    fix: 'run poweroff there, or try again with drover shutdown {cluster}',
  },
  'run.paused.shutdown': 'a shutdown has interrupted it, and it continues once all hosts are on again',
  'run.resumed.after-shutdown': 'the run continues, because the shutdown is over',
  'step.host.reboot.irreversible': "a reboot can't be undone",
  'step.node.cordon': 'keep {host} cordoned until you run drover uncordon {host}',
  'step.node.cordon.irreversible': 'a Node stays cordoned until someone uncordons it',
  'why.reboot': 'a reboot of {host} was requested',
  'why.drain.reboot': '{host} is about to reboot',
  'why.drain.requested': 'a drain of {host} was requested',
  'why.uncordon.rebooted': '{host} is back from its reboot',
  'why.uncordon.requested': 'uncordoning {host} was requested',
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
  'finding.reboot.overdue': {
    text: "{host} hasn't returned from its reboot after {seconds/duration}, so run {run} reboots no further host",
    fix: 'check its console and power, and once it is back, run drover retry {run}',
    ...IF_HOST_IS_LOST,
  },
  'finding.reboot.unhealthy': {
    text: "{host} isn't healthy {seconds/duration} after its reboot ({what}), so run {run} reboots no further host of {cluster}",
    ...fix`find the cause with drover doctor {cluster}, fix it, then run ${RETRY}`,
  },
  'finding.reboot.unreachable': {
    text: "run {run} can't reboot {host}, because its Drover agent has been unreachable for {seconds/duration}",
    ...fix`check its power and network, and once it is back, run ${RETRY}; to end the run without it, run drover cancel {run}`,
  },
  'finding.reboot.new-version': {
    text: 'rebooting {host} would switch it from k3s {runs} to {installed} without a rollback, because its binary was replaced outside the spec of {cluster}',
    ...fix`first run ${APPLY}`,
  },
  'finding.reboot.new-settings': {
    text: "{host} has settings of {cluster} that k3s hasn't started with yet; the reboot applies them, and can't roll them back",
    ...fix`to restart k3s with them first, run ${APPLY}`,
  },
  'finding.reboot.quorum': {
    text: 'rebooting {host} would leave {left} of {voters} etcd voters in {cluster}, and quorum needs {quorum}; not voting: {others}',
    fix: 'bring back {others} first; drover doctor {cluster} shows how, and a server that is failing can itself be rebooted',
  },
  'finding.reboot.offline': {
    text: "{host} can't be rebooted, because its Drover agent is unreachable",
    fix: 'check its power and network, and run systemctl status drover-agent there',
  },
  'finding.reboot.skipped': {
    text: "{host} isn't rebooted, because its Drover agent is unreachable",
    ...fix`when it is back, run ${createRemedy('reboot', '{host}')}`,
  },
  'finding.reboot.outage.one': {
    text: '{cluster} has one server, so its API is unavailable while {hosts} reboots; pods on other hosts keep running',
    fix: 'approve when you can do without the API for a few minutes',
  },
  'finding.reboot.outage.two': {
    text: '{cluster} has two servers, and etcd needs both, so its API is unavailable while either reboots; pods on other hosts keep running',
    fix: 'approve when you can do without the API for a few minutes',
  },
  'finding.reboot.only-node': {
    text: "{host} isn't drained, because no other Node can take its pods; they stop during the reboot",
    fix: 'approve when you can do without these pods for a few minutes',
  },
  'finding.reboot.not-ready': {
    text: "{host} isn't drained, because its Node isn't Ready or the API is down",
    fix: 'nothing to do; pods that still run there stop during the reboot',
  },
  'finding.reboot.stays-cordoned': {
    text: '{host} is cordoned, and stays cordoned after its reboot',
    fix: 'to let it accept pods again, run drover uncordon {host}',
  },
  'finding.reboot.coordinator': {
    text: 'the coordinator runs on {host}, so the run for {cluster} pauses until it is back or a standby takes over',
    fix: 'if this command is interrupted, follow the run with drover status {cluster}',
  },
  'finding.reboot.k3s-disabled': {
    text: "{host} wouldn't rejoin {cluster} after a reboot, because its k3s unit is disabled",
    ...fix`enable it again with ${APPLY}`,
  },
  'finding.reboot.no-window': {
    text: 'the spec of {cluster} has no upgrade.window to wait for',
    fix: 'set upgrade.window in the spec and apply it, or reboot without --in-window',
  },
  'finding.drain.last-node': {
    text: 'no other Node of {cluster} accepts pods, so the evicted pods stay Pending',
    fix: 'approve only if all workloads may stop; drover uncordon {cluster} starts them again',
  },
  'finding.drain.not-ready': {
    text: "the Node of {host} isn't Ready, so it is cordoned without evicting its pods",
    fix: 'nothing to do; the pods of its Deployments start elsewhere within 6 min',
  },
  'finding.maintenance.no-node': {
    text: '{host} has no Node in {cluster}',
    fix: 'see why with drover doctor {cluster}',
  },
  'finding.maintenance.api-down': {
    text: "the API of {cluster} isn't responding",
    fix: 'see why with drover doctor {cluster}',
  },
  'finding.maintenance.replaces-run': {
    text: "this replaces run {run}, which hasn't finished",
    ...fix`to finish that run first, run ${RETRY}; otherwise repeat the command that started it afterwards`,
  },
  'finding.maintenance.replaces-waiting': {
    text: 'this replaces run {run}, which is waiting for the upgrade window of {cluster}',
    fix: 'afterwards, repeat the command that started it, such as drover apply {cluster}',
  },
  'finding.upgrade-unscheduled': {
    text: "the upgrade of {cluster} to k3s {version} isn't scheduled, because its run was cancelled or replaced",
    ...fix`schedule it again with ${APPLY}`,
  },

  // OS updates and pending reboots.
  'step.packages.upgrade.security': "install the OS's security updates",
  'step.packages.upgrade.all': 'install all OS updates',
  'step.packages.upgrade.irreversible': "packages aren't downgraded again",
  'why.packages.add': 'the spec lists them under packages',
  'why.packages.upgrade': 'OS updates were requested by {who}',
  'os-updates.begun': 'the window of {cluster} is open: Drover is installing OS updates',
  'os-updates.rebooting': 'the window of {cluster} is open: Drover is rebooting {hosts}',
  'os-updates.blocked': "the window of {cluster} is open, but OS updates and reboots can't start: {why}",
  'os-updates.installed': '{count|package} updated on {host}: {packages}',
  'os-updates.none': 'no OS updates to install on {host}',
  'os-updates.window-closed':
    'the window of {cluster} closed before the OS updates of {hosts}; they follow in the next window, or now with: drover upgrade os {cluster}',
  'finding.reboot-pending': {
    text: '{cluster} has a pending reboot on {hosts}',
    ...fix`when it suits you, run ${createRemedy('reboot', '{cluster}', '--if-needed')}`,
  },
  'finding.reboot-planned': {
    text: 'a reboot is pending on {hosts}; it is due in the window {window} ({timeZone})',
    fix: NO_ACTION,
  },
  'finding.os-updates-blocked': {
    text: "the window of {cluster} is open, but OS updates and reboots can't start: {why}",
    fix: 'Drover tries again until the window closes; to see what is wrong: drover doctor {cluster}',
  },
  'os-updates.ended':
    'the window of {cluster} has closed, so its stopped run has ended; the next window tries again',
  'finding.os-update-failed': {
    text: 'the OS updates of {cluster} failed in run {run}: {why}',
    fix: 'remove that cause. Drover tries again in the next window',
    ...orElse`, or now with ${createRemedy('upgrade os', '{cluster}')}`,
  },
  'finding.reboot-failed': {
    text: 'the reboots of {cluster} failed in run {run}: {why}',
    fix: 'remove that cause. Drover tries again in the next window',
    ...orElse`, or now with ${createRemedy('reboot', '{cluster}', '--if-needed')}`,
  },
  'finding.os-updates-offline': {
    text: "the OS updates of {cluster} leave out {hosts}, which Drover can't reach",
    ...fix`when it is back, run: ${createRemedy('upgrade os', '{cluster}')}`,
  },
  'finding.os-updates-server': {
    text: "OS updates can't start in {cluster} while {hosts} is unreachable or not running",
    fix: 'bring it back first; to see what is wrong: drover doctor {cluster}',
  },
  'finding.os-updates-unsupported': {
    text: 'Drover installs no OS updates on {hosts}: it supports only apt and dnf, and no image-based system',
    fix: "update it with its own system's tools",
  },
} satisfies Catalog
