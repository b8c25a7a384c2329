import type { CommandEntry } from '../command.ts'
import { addHost } from './add-host.ts'
import { adopt } from './adopt.ts'
import { apiLevel } from './api-level.ts'
import { apply, plan } from './apply.ts'
import { approve } from './approve.ts'
import { artifacts } from './artifacts.ts'
import { audit } from './audit.ts'
import { backup } from './backup.ts'
import { bundle } from './bundle.ts'
import { check } from './check.ts'
import { completion } from './completion.ts'
import { context } from './context.ts'
import { describe } from './describe.ts'
import { discard } from './discard.ts'
import { doctor } from './doctor.ts'
import { etcd } from './etcd.ts'
import { get } from './get.ts'
import { init, login } from './init.ts'
import { joinCommand } from './join-command.ts'
import { kubeconfig } from './kubeconfig.ts'
import { label } from './label.ts'
import { logs } from './logs.ts'
import { deleteResource } from './delete.ts'
import { mute, unmute } from './mute.ts'
import { notify } from './notify.ts'
import { open } from './open.ts'
import { recovery } from './recovery.ts'
import { release } from './release.ts'
import { releaseKey } from './release-key.ts'
import { replace } from './replace.ts'
import { declareOff } from './declare-off.ts'
import { shutdown } from './shutdown.ts'
import { drain, reboot, uncordon } from './maintenance.ts'
import { restore } from './restore.ts'
import { restoreCoordinator } from './restore-coordinator.ts'
import { rollout } from './rollout.ts'
import { rotate } from './rotate.ts'
import { secret } from './secret.ts'
import { snapshot } from './snapshot.ts'
import { status } from './status.ts'
import { cancel, pause, resume, retry } from './run-control.ts'
import { token } from './token.ts'
import { up } from './up.ts'
import { upgrade } from './upgrade.ts'
import { version } from './version.ts'
import { schema, validate } from './validate.ts'
import { listCommand, LISTS } from '../lists/index.ts'
import { whatIf } from './what-if.ts'
import { volume } from './volume.ts'

const SPEC: CommandEntry = {
  summary: 'validate a spec, or print its JSON Schema',
  subcommands: {
    validate: { define: validate, short: 'validate', summary: 'check a spec without a coordinator' },
    schema: { define: schema, short: 'schema', summary: 'print the JSON Schema of a spec, for editors' },
  },
}

const HOST: CommandEntry = {
  summary: 'add, label, drain, uncordon, reboot or replace hosts',
  subcommands: {
    list: { define: listCommand(LISTS.hosts), summary: 'list the hosts' },
    add: { define: addHost, short: 'add host', summary: 'enrol hosts over ssh' },
    'join-command': {
      define: joinCommand,
      short: 'join-command',
      summary: 'print a command that enrols the machine it runs on',
    },
    label: { define: label, short: 'label host', summary: "change a host's labels" },
    drain: { define: drain, short: 'drain', summary: 'move the pods off a host, and keep new ones away' },
    uncordon: { define: uncordon, short: 'uncordon', summary: 'let a drained host accept pods again' },
    reboot: { define: reboot, short: 'reboot', summary: 'reboot hosts or clusters without losing a quorum' },
    shutdown: { define: shutdown, short: 'shutdown', summary: 'power a cluster off cleanly' },
    'declare-off': {
      define: declareOff,
      short: 'declare-off',
      summary: 'free the StatefulSet pods of a host that is off',
    },
    replace: { define: replace, short: 'replace host', summary: 'replace a permanently lost host' },
  },
}

const CLUSTER: CommandEntry = {
  summary: 'adopt or release clusters, defragment etcd, rotate keys',
  subcommands: {
    list: { define: listCommand(LISTS.clusters), summary: 'list the clusters' },
    adopt: { define: adopt, short: 'adopt', summary: 'take over an existing k3s cluster' },
    release: {
      define: release,
      short: 'release cluster',
      summary: 'stop managing a cluster, and leave k3s running',
    },
    etcd: { define: etcd, short: 'etcd', summary: "show etcd's size and alarms, or defragment it" },
    rotate: {
      define: rotate,
      short: 'rotate',
      summary: 'rotate certificates, tokens or keys, or your own API token',
    },
  },
}

const RUN: CommandEntry = {
  summary: 'pause, resume, cancel or retry a change to one cluster',
  subcommands: {
    list: { define: listCommand(LISTS.runs), summary: 'list the runs' },
    pause: { define: pause, short: 'pause', summary: 'pause a run after its current steps' },
    resume: { define: resume, short: 'resume', summary: 'continue a paused run' },
    cancel: { define: cancel, short: 'cancel', summary: 'stop a run after its current steps' },
    retry: {
      define: retry,
      short: 'retry',
      summary: 'continue a run that failed, was cancelled or needs attention',
    },
  },
}

const ALERT: CommandEntry = {
  summary: 'manage notification channels, and mute or unmute alerts',
  subcommands: {
    notify: { define: notify, short: 'notify', summary: 'manage notification channels' },
    mute: { define: mute, short: 'mute', summary: "mute a condition's alert" },
    unmute: { define: unmute, short: 'unmute', summary: 'end a mute' },
  },
}

const COORDINATOR: CommandEntry = {
  summary: 'set up or recover the coordinator, or read its audit log',
  subcommands: {
    list: {
      define: listCommand(LISTS.coordinators),
      summary: 'list the active coordinator and its standbys',
    },
    init: { define: init, short: 'init', summary: 'set up the coordinator on this machine' },
    restore: {
      define: restoreCoordinator,
      summary: 'bring back a coordinator that is down or lost, over ssh',
    },
    recovery: { define: recovery, short: 'recovery', summary: 'finish the restore of a coordinator' },
    audit: { define: audit, short: 'audit', summary: 'list, verify or export the audit log' },
    'api-level': { define: apiLevel, short: 'api-level', summary: 'set the API level for older clients' },
  },
}

const CACHE: CommandEntry = {
  summary: 'bundle and import k3s and images for air-gapped hosts',
  subcommands: {
    list: { define: listCommand(LISTS.artifacts), summary: "list the files in the coordinator's cache" },
    bundle: {
      define: bundle,
      short: 'bundle',
      summary: 'download everything that a spec needs into a folder',
    },
    artifacts: {
      define: artifacts,
      short: 'artifacts',
      summary: "import files into the coordinator's cache",
    },
  },
}

/** All commands, under the headings and in the order of `drover --help`. */
export const COMMANDS: Readonly<Record<string, Readonly<Record<string, CommandEntry>>>> = {
  'Get started:': {
    up: { define: up, summary: 'turn machines that you can reach with ssh into a cluster' },
    kubeconfig: { define: kubeconfig, summary: 'get a kubeconfig for kubectl' },
    status: { define: status, summary: 'show the health of clusters' },
    open: { define: open, summary: 'sign in to the web page' },
  },
  'Inspect:': {
    get: { define: get, summary: 'list hosts, clusters, plans, events and more' },
    describe: { define: describe, summary: 'show one host, cluster, plan or run in detail' },
    logs: { define: logs, summary: 'show the logs of a host or cluster' },
    doctor: { define: doctor, summary: 'run all health checks, and show how to fix what is wrong' },
    check: { define: check, summary: "check a host's requirements or a cluster's network" },
    'what-if': { define: whatIf, summary: 'show what would stop if a host died' },
  },
  'Change:': {
    apply: { define: apply, summary: 'show what a spec would change, ask, and apply it' },
    plan: { define: plan, summary: 'only show what a spec would change' },
    approve: { define: approve, summary: 'approve a waiting plan or host' },
    discard: { define: discard, summary: 'discard a waiting plan' },
    delete: { define: deleteResource, summary: 'delete a cluster, host, token, secret or cached file' },
    secret: { define: secret, summary: 'store passwords and keys that specs refer to by name' },
    spec: SPEC,
  },
  'Operate:': {
    host: HOST,
    cluster: CLUSTER,
    run: RUN,
    rollout: { define: rollout, summary: 'follow, pause, resume or cancel a change to many clusters' },
    upgrade: {
      define: upgrade,
      summary: "update Drover itself, or hosts' OS packages",
      subcommands: {
        key: {
          define: releaseKey,
          short: 'release-key',
          summary: 'manage the key that signs updates of the Drover agent',
        },
      },
    },
  },
  'Protect:': {
    snapshot: { define: snapshot, summary: 'create, list, download or delete snapshots' },
    backup: { define: backup, summary: 'manage backup targets, recovery keys and restore drills' },
    restore: { define: restore, summary: 'restore a cluster from a snapshot' },
    volume: { define: volume, summary: 'back up and restore the data in volumes' },
    alert: ALERT,
  },
  'Administer:': {
    login: { define: login, summary: 'log in to a coordinator' },
    context: { define: context, summary: 'switch between coordinators' },
    token: { define: token, summary: 'create, list or show API tokens' },
    coordinator: COORDINATOR,
    cache: CACHE,
  },
}

/** The commands that `drover --help` names only in its footer. */
export const FOOTER_COMMANDS: Readonly<Record<string, CommandEntry>> = {
  completion: { define: completion, summary: 'print the Tab completion script for your shell' },
  version: { define: version, summary: 'show the versions of this command and the coordinator' },
}

/** The words after `drover` in both forms of each command that has a short form. */
export const SHORT_FORMS: readonly { readonly short: string; readonly grouped: string }[] = Object.values(
  COMMANDS,
)
  .flatMap((entries) => Object.entries(entries))
  .flatMap(([group, { subcommands = {} }]) =>
    Object.entries(subcommands).flatMap(([name, { short }]) =>
      short === undefined ? [] : [{ short, grouped: `${group} ${name}` }],
    ),
  )
