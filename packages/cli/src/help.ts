import { type Command, Help } from 'commander'

/** The main help page: the commands by group, each with one line. A command's own help has its description. */
export const HELP_GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Get started:': {
    up: 'turn machines that you can reach with ssh into a cluster',
    kubeconfig: 'get a kubeconfig for kubectl',
    status: 'show the health of clusters',
    open: 'sign in to the web page',
  },
  'Inspect:': {
    get: 'list hosts, clusters, plans, events and more',
    describe: 'show one host, cluster, plan or run in detail',
    logs: 'show the logs of a host or cluster',
    doctor: 'run all health checks, and show how to fix what is wrong',
    check: "check a host's requirements or a cluster's network",
  },
  'Change clusters:': {
    apply: 'show what a spec would change, ask, and apply it',
    plan: 'only show what a spec would change',
    validate: 'check a spec without a coordinator',
    schema: 'print the JSON Schema of a spec, for editors',
    approve: 'approve a waiting plan or host',
    discard: 'discard a waiting plan',
    secret: 'store passwords and keys that specs refer to by name',
    etcd: "show etcd's size and alarms, or defragment it",
    adopt: 'take over an existing k3s cluster',
    release: 'stop managing a cluster, and leave k3s running',
    delete: 'delete a cluster, host, token, secret or cached file',
  },
  'Control runs:': {
    pause: 'pause a run after its current steps',
    resume: 'continue a paused run',
    cancel: 'stop a run after its current steps',
    retry: 'continue a run that failed, was cancelled or needs attention',
    rollout: 'follow, pause, resume or cancel a change to many clusters',
  },
  'Hosts:': {
    add: 'enrol hosts over ssh',
    'join-command': 'print a command that enrols the machine it runs on',
    label: "change a host's labels",
    drain: 'move the pods off a host, and keep new ones away',
    uncordon: 'let a drained host accept pods again',
    reboot: 'reboot hosts or clusters without losing a quorum',
    upgrade: "update the Drover agents, or hosts' OS packages",
    'release-key': 'manage the key that signs updates of the Drover agent',
    replace: 'replace a permanently lost host',
  },
  'Backups:': {
    snapshot: 'create, list, download or delete snapshots',
    backup: 'manage backup targets, recovery keys and restore drills',
    restore: 'restore a cluster from a snapshot',
    recovery: 'finish the restore of a coordinator',
  },
  'Alerts:': {
    notify: 'manage notification channels',
    mute: "mute a condition's alert",
    unmute: 'end a mute',
  },
  'Access:': {
    login: 'log in to a coordinator',
    context: 'switch between coordinators',
    token: 'create, list or show API tokens',
    rotate: 'rotate certificates, tokens or keys',
    audit: 'list, verify or export the audit log',
  },
  'Air gap:': {
    bundle: 'download everything that a spec needs into a folder',
    artifacts: "import files into the coordinator's cache",
  },
  'Other:': {
    init: 'set up the coordinator on this machine',
    'api-level': 'set the API level for older clients',
    completion: 'print the Tab completion script for your shell',
    version: 'show the versions of this command and the coordinator',
  },
}

const DESCRIPTION = `Turns bare Linux hosts into highly available k3s clusters and keeps them healthy.

Quick start:
  drover up root@a root@b root@c   # set up a cluster over ssh
  kubectl get nodes                # use it
  drover status                    # check its health
  drover apply -f home.yaml        # change it, after editing its spec`

const FOOTER = `
For a command's options and an example: drover COMMAND --help
For scripts, add -o json. Exit codes: 0 done, 1 failed, 2 usage, 3 waiting for approval, refused or unhealthy.`

/** Sorts the program's commands into their groups, and adds the quick start. */
export const addMainHelp = (program: Command): void => {
  const entries = Object.entries(HELP_GROUPS).flatMap(([group, summaries]) =>
    Object.entries(summaries).map(([name, summary]) => ({ group, name, summary })),
  )
  const grouped = entries.flatMap(
    ({ group, name, summary }) =>
      program.commands
        .find((command) => command.name() === name)
        ?.helpGroup(group)
        .summary(summary) ?? [],
  )
  // Commander prints the groups in the order of this list.
  Object.assign(program, { commands: [...new Set([...grouped, ...program.commands])] })
  program
    .description(DESCRIPTION)
    .addHelpText('after', FOOTER)
    .configureHelp({
      subcommandTerm: (command) => command.name(),
      visibleCommands: (command) =>
        new Help().visibleCommands(command).filter((one) => one.name() !== 'help'),
    })
}
