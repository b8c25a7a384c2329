import { CANCEL, createRemedy, REPLACE_HOST, RETRY } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION, orElse } from './definition.ts'

/** Messages about the recovery from a loss of hosts, and about the requests that it interrupts. */
export const RECOVERY_MESSAGES = {
  'finding.needs-successor': {
    text: 'no host is named to take the place of {hosts}',
    fix: 'name one with --with, or add --shrink to go on with the hosts that remain',
  },
  'finding.recovery-restores': {
    text: '{cluster} has no quorum without {hosts}, so its newest snapshot is restored on {host}',
    fix: 'approve this plan only if {hosts} will stay off',
  },
  'finding.has-members-address': {
    text: "{other} has the address of {host}, which is unreachable, so {other} isn't in this plan",
    fix: 'give {other} another address',
    ...orElse`; if it is {host} after a reinstall, run ${REPLACE_HOST}`,
  },
  'finding.takes-name': {
    text: '{successor} is {host} after a reinstall, and takes over its name, its labels and the name of its Node. The old record of the host becomes {renamed}',
    fix: NO_ACTION,
  },
  'why.node.reinstalled':
    "the Node of {host} is from before its reinstall, and k3s wouldn't accept its new password",
  'wait.claim-outcomes': 'the volumes of the lost hosts: {reason}',
  'wait.claim-outcomes.ends': 'each claim has the outcome that the plan gave it',
  'volumes.started-empty': 'gave {claims} in cluster {cluster} an empty volume',
  'finding.volume-stays-lost': {
    text: '{claim} in {cluster} has lost its data and has no backup, so it stays without a volume',
    ...fix`give it an empty one with ${createRemedy('volume restore', '{cluster}', '{claim}', '--empty')}`,
  },
  'finding.volume-starts-empty': {
    text: '{claim} is deleted, and created again with an empty volume on {host}',
    fix: NO_ACTION,
  },
  'finding.volume-no-room': {
    text: 'no host has room for the {size} of {claims}',
    fix: 'free some space or add a host; or choose one anyway with --onto',
  },
  'finding.volumes-to-start-empty': {
    text: "the data of {claims} in {cluster} is lost, and has no backup, so its pods can't start: {reason}",
    ...fix`if the data won't come back, delete the claim and start it empty with ${createRemedy('volume restore', '{cluster}', '{names}', '--empty')}`,
    condition: {
      type: 'BackupRecent',
      reason: 'VolumeLost',
      hasCommand: true,
    },
  },

  'run.interrupts-request': 'this interrupts run {run} ({kind}), which continues afterwards',
  'run.continues-request': 'continuing the {kind} that run {run} had begun',
  'run.continues-recovery': 'continuing the recovery from the loss of {hosts}',
  'finding.interrupts-request': {
    text: 'this interrupts run {run} ({kind}), which continues afterwards',
    ...fix`nothing to do; to end it instead: ${CANCEL}`,
  },
  'finding.restore-cancelled': {
    text: 'run {run} was cancelled after it had restored its snapshot, so pods and volumes may not match the restored objects',
    ...fix`finish it with ${RETRY}`,
  },
  'finding.request-waits': { text: 'the {kind} of run {run} was interrupted', fix: NO_ACTION },
  'finding.request-blocked': {
    text: "the interrupted {kind} of run {run} can't continue: {why}",
    fix: NO_ACTION,
  },
  'finding.run-waits': {
    text: 'run {run} ({kind}) waits for run {front}, which goes first',
    ...fix`nothing to do; to end it instead: ${CANCEL}`,
  },
  'finding.repair-unfinished': {
    text: 'the replacement of a dead server is unfinished: run {run} continues by itself once it can',
    fix: NO_ACTION,
  },
  'finding.repair-cancelled': {
    text: "the replacement of {host} is unfinished: run {run} was cancelled, and Drover doesn't start it again",
    ...fix`to finish it, run ${REPLACE_HOST}`,
  },
  'finding.address-move-unfinished': {
    text: 'the move to a new address is unfinished: run {run} continues by itself once it can',
    fix: NO_ACTION,
  },
  'finding.run-stopped': {
    text: 'run {run} ({kind}) has stopped: {why}',
    ...fix`continue it with ${RETRY}, or end it with drover cancel {run}`,
  },
} satisfies Catalog
