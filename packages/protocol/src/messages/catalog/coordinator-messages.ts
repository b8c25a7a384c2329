import { APPLY_FILE } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

const REPLACE_IT =
  'put the new join command wherever the old one is stored, then run drover delete token {id}'
const RENEW_CREATOR =
  'give {name} a new API token with drover token create --name {name} --role {role} --for 365d, or revoke the join token with drover delete token {id}'

/** Messages about the coordinator itself. */
export const COORDINATOR_MESSAGES = {
  // API tokens, background tasks and keys.
  'finding.token-ends': {
    text: 'API token {id} of {name} (role {role}) expires on {date}',
    fix: 'create the next one with drover token create --name {name} --role {role}',
  },
  'finding.cluster-token-ends': {
    text: 'API token {id} of {name} (role {role}, for cluster {cluster}) expires on {date}',
    fix: 'create the next one with drover token create --name {name} --role {role} --cluster {cluster}',
  },
  'finding.admin-token-ends': {
    text: 'API token {id} of {name}, an admin, expires on {date}',
    fix: 'on the coordinator, create the next one with sudo drover-coordinator recover --owner {name}',
  },
  'finding.task-failing': {
    text: 'the background task {id} keeps failing: {message}',
    fix: 'fix the cause, and Drover retries within ten minutes; drover get tasks shows the last error',
  },
  'finding.own-certificate-ends': {
    text: "the coordinator's own certificate expires on {date}; Drover agents and the CLI ignore that date, but other clients don't",
    fix: 'on the coordinator, run sudo drover-coordinator rotate tls and restart the service',
  },
  'finding.no-recovery-key': {
    text: "there is no recovery key, so no backup can be opened if the coordinator's machine is lost",
    fix: 'create one with drover backup key create',
  },
  'finding.signing-key-staged': {
    text: "the new signing key isn't in use, because no backup that holds it has left the coordinator's machine",
    fix: 'wait for the backup, or on the coordinator, skip it with sudo drover-coordinator rotate signing --now',
  },
  'finding.signing-key-ready': {
    text: "the new signing key is ready, and takes effect at the coordinator's next start",
    fix: 'on the coordinator, run sudo systemctl restart drover-coordinator',
  },

  // Long-lived join tokens and the labels of hosts.
  'finding.join-token-ends': {
    text: 'join token {id} expires on {date}, with {uses} left. To create the next one: {command}',
    fix: REPLACE_IT,
  },
  'finding.join-token-creator-ends': {
    text: 'join token {id} stops working on {date}, when the last API token of its creator {name} (role {role}) expires',
    fix: RENEW_CREATOR,
  },
  'finding.join-token-no-creator': {
    text: 'join token {id} is refused, because its creator {name} (role {role}) has no valid API token that can add hosts',
    fix: RENEW_CREATOR,
  },
  'finding.join-token-old-pin': {
    text: "the join command of token {id} no longer works, because the coordinator's TLS key has changed. To create the next one: {command}",
    fix: REPLACE_IT,
  },
  'host.labelled': '{who} changed the labels of {host}: {changes}',

  // Kubeconfigs.
  'why.kubeconfig': '{who} asked for the kubeconfig',
  'step.kubeconfig.issue': 'issue a kubeconfig with the role {role} to {user}',
  'step.kubeconfig.revoke': 'remove the bindings of revoked and expired kubeconfigs',
  'why.kubeconfig.revoke': 'their access has ended',

  // The operator's certificate for browsers.
  'finding.web-certificate-unusable': {
    text: "the coordinator can't use the certificate for browsers: {reason}; {fix}",
    fix: 'after the fix, the coordinator loads it within seconds; to check the files, run sudo drover-coordinator web-tls',
  },
  'finding.web-certificate-ends': {
    text: 'the certificate for {url} expires on {date}',
    fix: 'renew it in the same files, which the coordinator reloads; to see which file it is, run sudo drover-coordinator web-tls',
  },

  // Older Drover agents.
  'finding.agent-too-old': {
    text: 'the Drover agent on {host} is too old for {what}',
    fix: 'to update it, run drover upgrade agents; k3s keeps running',
  },
  'step.retired': 'the step {kind} of an earlier version',
  'finding.old-agents': {
    text: 'the Drover agent on {hosts} is older than 0.41.0, so Drover can only update it, and does no checks, backups or changes there',
    fix: 'run drover upgrade agents; k3s keeps running',
  },
  // Only stored events have these two.
  'api-level.set': '{who} set the default API level to {level}',
  'api-level.token': '{who} set the API level of token {id} to {level}',

  // Standbys.
  'finding.standby-offline': {
    text: "coordinator {id} at {url} is offline, so it can't take over",
    fix: 'start it there with sudo systemctl start drover-coordinator; if it is permanently lost, run drover delete coordinator {id}',
  },
  'finding.standby-behind': {
    text: "the standby at {url} can't copy a shared file: {reason}",
    fix: 'fix that on the standby, which tries again every 30 s; to see its log there, run journalctl -u drover-coordinator',
  },
  'finding.standby-older': {
    text: 'the standby at {url} runs Drover {version}, which is older than the active coordinator, so it may be unable to take over',
    fix: 'install the same release there; to compare the versions, run drover get coordinators',
  },
  'coordinator.took-over': 'the coordinator at {url} has taken over from {previous}',

  // A database that was restored and is older than its hosts' state.
  'step.tokens.read': 'read the tokens of {cluster}, encrypted for the coordinator',
  'why.tokens.read': "the coordinator doesn't have the tokens that {host} uses",
  'run.paused.restore':
    "it was open in the backup that the coordinator's database is from, and may have ended or been cancelled since",
  'recovery.restored': "the coordinator's database was restored from a backup",
  'recovery.detected': "the coordinator's database is out of date: {host} has seen a later state",
  'recovery.caught-up':
    "the coordinator's restored database has accepted what the servers of {cluster} confirm about {hosts}",
  'recovery.confirmed': '{who} confirmed the restore of the coordinator',
  'recovery.tokens-taken': 'the coordinator took the tokens of {cluster} from {host}',
  'recovery.servers-lost': '{who} declared {hosts} permanently lost',
  'finding.superseded': {
    text: 'another coordinator has taken over at {address}, so this one has stopped changing clusters and backups',
    fix: 'stop this one with sudo systemctl disable --now drover-coordinator, or uninstall it. If it should be the coordinator instead, run sudo drover-coordinator promote && sudo systemctl restart drover-coordinator',
  },
  'finding.takeover-waits': {
    text: "the old coordinator may still control {cluster}, so this one doesn't change it until {needed} of these servers accept it: {hosts}",
    fix: 'drover recovery shows how to connect them, or to restore {cluster} without them. To go on without one that is permanently lost, run drover recovery lost HOST',
  },
  'finding.artifact-missing': {
    text: "the coordinator's cache has lost {name} ({kind}, {version}, {arch}), so a host that doesn't have it yet can't install it",
    fix: 'drover artifacts import {name} --kind {kind} --version {version} --arch {arch}',
  },
  'finding.member-removed': {
    text: "{host} was removed after the backup that the coordinator's database is from, so it is refused, but still listed in {cluster}",
    ...fix`apply the current spec of {cluster}, whose plan leaves it out: ${APPLY_FILE}`,
  },
  'finding.servers-removed': {
    text: "all servers of {cluster} were removed after the backup that the coordinator's database is from, so these hosts are refused: {names}",
    fix: 'forget the cluster with drover release cluster {cluster} --without {names}; if it now runs on other hosts, then adopt it again',
  },
  'finding.restore-unconfirmed': {
    text: "the coordinator's database is from a backup, so repair, catch-up, certificate renewal and pruning are off",
    fix: 'see how the hosts differ from the backup with drover recovery, then run drover recovery confirm',
  },
  'finding.revision-unknown': {
    text: "a later spec of {cluster} has been applied on {hosts} than the coordinator's restored database has, so Drover starts no run by itself",
    ...fix`with your newest spec file or template, run ${APPLY_FILE}`,
    condition: { type: 'MatchesSpec', reason: 'SpecOutdated', hasCommand: true },
  },
  'finding.tokens-unknown': {
    text: "{host} uses a token or key of {cluster} that the coordinator doesn't have, so Drover doesn't change {cluster} until it has read the tokens from a running server",
    fix: 'make sure that a server is connected and runs k3s; Drover then reads them within seconds, and you can plan again',
  },
  'finding.tokens-unreadable': {
    text: "{host} uses a token or key of {cluster} that the coordinator doesn't have, and reading the tokens from {server} failed: {message}",
    fix: 'fix that on {server}, and run sudo systemctl restart drover-agent there; Drover then tries again',
  },
  'finding.restored-later': {
    text: "{host} has been through a snapshot restore of {cluster} that the coordinator's database doesn't know, and would refuse this plan",
    fix: 'bring all servers of {cluster} back, or replace those that are permanently lost, and then apply its spec again; if {host} is left over from a deleted cluster, run sudo k3s-uninstall.sh there',
  },
  'finding.tokens-kept': {
    text: '{cluster} already runs on {host}: it keeps its tokens, which Drover reads from a server',
    fix: NO_ACTION,
  },
} satisfies Catalog
