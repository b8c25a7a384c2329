import type { CliCommand, CommandEntry } from '../command.ts'
import type { LISTS } from '../lists/index.ts'

const list = (name: keyof typeof LISTS) => async (): Promise<CliCommand> => {
  const { LISTS: lists } = await import('../lists/index.ts')
  const { listCommand } = await import('../lists/print-list.ts')
  return listCommand(lists[name])
}

const COORDINATOR: CommandEntry = {
  summary: 'list the coordinators, or bring back a lost one',
  subcommands: {
    list: {
      load: list('coordinators'),
      summary: 'list the active coordinator and its standbys',
    },
    restore: {
      load: async () => (await import('./backups/restore-coordinator.ts')).restoreCoordinator,
      summary: 'bring back a coordinator that is down or lost, over ssh',
    },
  },
}

/** All commands, under the headings and in the order of `drover help --all`. */
export const COMMANDS: Readonly<Record<string, Readonly<Record<string, CommandEntry>>>> = {
  'Get started:': {
    up: {
      load: async () => (await import('./up.ts')).up,
      summary: 'turn machines that you can reach with ssh into a cluster',
    },
    kubeconfig: {
      load: async () => (await import('./kubeconfig.ts')).kubeconfig,
      summary: 'get a kubeconfig for kubectl',
    },
    status: {
      load: async () => (await import('./health/status.ts')).status,
      summary: 'show the health of clusters',
    },
    open: { load: async () => (await import('./open.ts')).open, summary: 'sign in to the web page' },
  },
  'Inspect:': {
    get: {
      load: async () => (await import('./get.ts')).get,
      summary: 'list hosts, clusters, plans, events and more',
    },
    describe: {
      load: async () => (await import('./describe.ts')).describe,
      summary: 'show one host, cluster, template, plan or run in detail',
    },
    logs: {
      load: async () => (await import('./health/logs.ts')).logs,
      summary: 'show the logs of a host or cluster',
    },
    doctor: {
      load: async () => (await import('./health/doctor.ts')).doctor,
      summary: 'run all health checks, and show how to fix what is wrong',
    },
    check: {
      load: async () => (await import('./health/check.ts')).check,
      summary: "check a host's requirements or a cluster's network",
    },
    'what-if': {
      load: async () => (await import('./health/what-if.ts')).whatIf,
      summary: 'show what would stop if a host died',
    },
  },
  'Change:': {
    apply: {
      load: async () => (await import('./apply.ts')).apply,
      summary: 'show what a spec would change, ask, and apply it',
    },
    plan: {
      load: async () => (await import('./apply.ts')).plan,
      summary: 'only show what a spec would change',
    },
    approve: {
      load: async () => (await import('./approve.ts')).approve,
      summary: 'approve a waiting plan, or hosts',
    },
    discard: { load: async () => (await import('./discard.ts')).discard, summary: 'discard a waiting plan' },
    delete: {
      load: async () => (await import('./delete.ts')).deleteResource,
      summary: 'delete a cluster, host, template, token, secret or file',
    },
    secret: {
      load: async () => (await import('./secret.ts')).secret,
      summary: 'store passwords and keys that specs refer to by name',
    },
    validate: {
      load: async () => (await import('./validate.ts')).validate,
      summary: 'check a spec without a coordinator',
    },
    render: {
      load: async () => (await import('./render.ts')).renderCommand,
      summary: 'print the specs that a template gives its hosts',
    },
    schema: {
      load: async () => (await import('./validate.ts')).schema,
      summary: 'print the JSON Schema of a spec, for editors',
    },
  },
  'Control changes:': {
    pause: {
      load: async () => (await import('./run-control.ts')).pause,
      summary: 'pause a run after its current steps',
    },
    resume: {
      load: async () => (await import('./run-control.ts')).resume,
      summary: 'continue a paused run',
    },
    cancel: {
      load: async () => (await import('./run-control.ts')).cancel,
      summary: 'stop a run after its current steps',
    },
    retry: {
      load: async () => (await import('./run-control.ts')).retry,
      summary: 'continue a run that failed, was cancelled or needs attention',
    },
    rollout: {
      load: async () => (await import('./rollout.ts')).rollout,
      summary: 'follow, pause, resume or cancel a change to many clusters',
    },
  },
  'Hosts:': {
    add: {
      load: async () => (await import('./hosts/add-host.ts')).addHost,
      noun: 'host',
      summary: 'enrol hosts over ssh',
    },
    'join-command': {
      load: async () => (await import('./hosts/join-command.ts')).joinCommand,
      summary: 'print a command that enrols the machine it runs on',
    },
    label: {
      load: async () => (await import('./hosts/label.ts')).label,
      noun: 'host',
      summary: "change a host's labels",
    },
    drain: {
      load: async () => (await import('./hosts/maintenance.ts')).drain,
      summary: 'move the pods off a host, and keep new ones away',
    },
    uncordon: {
      load: async () => (await import('./hosts/maintenance.ts')).uncordon,
      summary: 'let a drained host accept pods again',
    },
    reboot: {
      load: async () => (await import('./hosts/maintenance.ts')).reboot,
      summary: 'reboot hosts or clusters without losing a quorum',
    },
    'declare-off': {
      load: async () => (await import('./hosts/declare-off.ts')).declareOff,
      summary: 'free the StatefulSet pods of a host that is off',
    },
    replace: {
      load: async () => (await import('./hosts/replace.ts')).replace,
      noun: 'host',
      summary: 'replace a permanently lost host',
    },
    ssh: {
      load: async () => (await import('./hosts/ssh.ts')).ssh,
      summary: 'log in to a host through the coordinator',
    },
  },
  'Clusters:': {
    shutdown: {
      load: async () => (await import('./hosts/shutdown.ts')).shutdown,
      summary: 'power a cluster off cleanly',
    },
    etcd: {
      load: async () => (await import('./etcd.ts')).etcd,
      summary: "show etcd's size and alarms, or defragment it",
    },
    rotate: {
      load: async () => (await import('./rotate.ts')).rotate,
      summary: 'rotate certificates, tokens or keys, or your own API token',
    },
    adopt: {
      load: async () => (await import('./adopt.ts')).adopt,
      summary: 'take over an existing k3s cluster',
    },
    release: {
      load: async () => (await import('./release.ts')).release,
      noun: 'cluster',
      summary: 'stop managing a cluster, and leave k3s running',
    },
    upgrade: {
      load: async () => (await import('./upgrade.ts')).upgrade,
      summary: "upgrade k3s, Drover itself, or hosts' OS packages",
    },
  },
  'Protect:': {
    snapshot: {
      load: async () => (await import('./backups/snapshot.ts')).snapshot,
      summary: 'create, list, download or delete snapshots',
    },
    backup: {
      load: async () => (await import('./backups/backup.ts')).backup,
      summary: 'back up a cluster, test its backups, or choose where they go',
    },
    restore: {
      load: async () => (await import('./backups/restore.ts')).restore,
      summary: 'restore a cluster, or show how to get back what you lost',
    },
    volume: {
      load: async () => (await import('./backups/volume.ts')).volume,
      summary: 'back up and restore the data in volumes',
    },
    'restore-site': {
      load: async () => (await import('./backups/restore-site.ts')).restoreSiteCommand,
      summary: 'restore a lost site onto new machines, or rehearse that',
    },
    notify: {
      load: async () => (await import('./health/notify.ts')).notify,
      summary: 'manage notification channels',
    },
    mute: {
      load: async () => (await import('./health/mute.ts')).mute,
      summary: "mute a condition's alert",
    },
    unmute: {
      load: async () => (await import('./health/mute.ts')).unmute,
      summary: 'end a mute',
    },
  },
  'Administer:': {
    login: { load: async () => (await import('./init.ts')).login, summary: 'log in to a coordinator' },
    context: {
      load: async () => (await import('./context.ts')).context,
      summary: 'switch between coordinators',
    },
    token: {
      load: async () => (await import('./token.ts')).token,
      summary: 'create, list or show API tokens',
    },
    init: {
      load: async () => (await import('./init.ts')).init,
      summary: 'set up the coordinator on this machine',
    },
    coordinator: COORDINATOR,
    recovery: {
      load: async () => (await import('./recovery.ts')).recovery,
      summary: 'finish the restore of a coordinator',
    },
    audit: {
      load: async () => (await import('./audit.ts')).audit,
      summary: 'list, verify or export the audit log',
    },
    'release-key': {
      load: async () => (await import('./release-key.ts')).releaseKey,
      summary: 'manage the key that signs updates of the Drover agent',
    },
    bundle: {
      load: async () => (await import('./bundle.ts')).bundle,
      summary: 'download everything that a spec needs into a folder',
    },
    artifacts: {
      load: async () => (await import('./artifacts.ts')).artifacts,
      summary: "import files into the coordinator's cache",
    },
  },
}

/** The commands of `drover --help`, which fits on one screen. */
export const EVERYDAY_COMMANDS: readonly string[] = [
  'up',
  'status',
  'kubeconfig',
  'open',
  'get',
  'logs',
  'doctor',
  'apply',
  'upgrade',
  'reboot',
  'replace',
  'backup',
  'restore',
  'notify',
  'delete',
]

/** The commands that `drover help --all` names only in its footer. */
export const FOOTER_COMMANDS: Readonly<Record<string, CommandEntry>> = {
  completion: {
    load: async () => (await import('./completion.ts')).completion,
    summary: 'print the Tab completion script for your shell',
  },
  version: {
    load: async () => (await import('./version.ts')).version,
    summary: 'show the versions of this command and the coordinator',
  },
}

/** The commands that shells and kubectl run. */
export const INTERNAL_COMMANDS: Readonly<Record<string, () => Promise<CliCommand>>> = {
  __complete: async () => (await import('./completion.ts')).complete,
  __credential: async () => (await import('./kubectl-plugin.ts')).credential,
  __forward: async () => (await import('./kubectl-plugin.ts')).forward,
}
