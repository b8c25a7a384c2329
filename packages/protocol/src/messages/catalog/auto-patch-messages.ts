import { APPLY } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

const PIN = 'set k3s.version to {have} and upgrade.autoPatch to false, and apply the spec'

/** Messages about the spec's `upgrade.autoPatch`. */
export const AUTO_PATCH_MESSAGES = {
  // Events.
  'patch.begun': 'the window of {cluster} is open: Drover is upgrading k3s from {have} to {version}',
  'patch.blocked': "the window of {cluster} is open, but k3s {version} can't be installed: {why}",
  'patch.seen': '{source} has k3s {version}',

  // The rollout of a release.
  'rollout.patch-ended': 'rollout {id} has ended, because no cluster waits for k3s {version} any more',
  'rollout.item.patch-blocked': "it can't be upgraded now; to see why, run drover status {cluster}",
  'rollout.item.patch-withdrawn': 'k3s {version} is no longer the release that it follows',
  'rollout.item.patch-undone': 'it was rolled back from k3s {version}',

  // The status.
  'finding.patch-checking': {
    text: 'Drover is about to look for patch releases of k3s {channel}',
    fix: NO_ACTION,
  },
  'finding.patch-channel': {
    text: "no patch release is installed while the channel {channel} can't be read, which began on {since} ({url}: {why})",
    fix: "Drover asks again every 15 minutes; if this lasts, check the coordinator's access to that address, or set channelBase in its config.json to a mirror",
  },
  'finding.patch-current': {
    text: 'patch releases are installed automatically, and {source} has none after k3s {have}',
    fix: NO_ACTION,
  },
  'finding.patch-older': {
    text: '{source} names k3s {version}, which is older than {have}; Drover never goes back automatically',
    fix: 'nothing to do, unless the release notes of k3s say that {have} was withdrawn',
  },
  'finding.patch-waiting': {
    text: 'k3s {version}, first seen on {since}, will replace {have} on {at} if the cluster is healthy then',
    fix: `nothing to do; to prevent it, ${PIN}`,
  },
  'finding.patch-due': {
    text: 'k3s {version}, first seen on {since}, is due, and waits for its turn among the clusters',
    fix: NO_ACTION,
  },
  'finding.patch-queued': {
    text: 'k3s {version}, first seen on {since}, is due, and waits for its turn in rollout {id}',
    fix: 'to see what it waits for, run drover rollout status {id}',
  },
  'finding.patch-halted': {
    text: "k3s {version} isn't installed while rollout {id} is {state}",
    fix: 'to see why, run drover rollout status {id}; to go on, run drover rollout resume {id}; to drop this release, run drover rollout cancel {id}',
  },
  'finding.patch-held': {
    text: "k3s {version}, first seen on {since}, isn't installed for now: {why}",
    fix: 'once that is over, Drover installs it in the window',
  },
  'finding.patch-blocked': {
    text: "the window is open, but k3s {version}, first seen on {since}, can't be installed: {why}",
    fix: 'Drover tries again in this window and in later ones; to review the upgrade yourself, set k3s.version to {version} and apply the spec',
  },
  'finding.patch-installing': {
    text: 'k3s {version} is being installed automatically, in run {run}',
    fix: NO_ACTION,
  },
  'finding.patch-stopped': {
    text: 'the automatic upgrade of {cluster} to k3s {version} has stopped (run {run})',
    ...fix`to finish it, run ${APPLY}; to give it up, set k3s.version to the earlier release and upgrade.autoPatch to false, and apply the spec`,
  },
  'finding.patch-skipped': {
    text: "k3s {version} isn't installed automatically, because it was rolled back, its run has stopped, or its rollout was cancelled or skipped this cluster; later releases are",
    fix: 'to install it anyway, set k3s.version to {version} and apply the spec',
  },

  // Plans.
  'spec.patch-delay':
    'upgrade.autoPatch.after is longer than three weeks: each newer release starts the wait again, so none may ever be installed',
  'finding.patch-kept': {
    text: '{cluster} keeps k3s {version}, because upgrade.autoPatch chooses its patch releases',
    fix: 'nothing to do; to go back to an earlier release, name it in k3s.version and set upgrade.autoPatch to false',
  },
  'finding.patch-off': {
    text: 'without upgrade.autoPatch, the spec takes {cluster} back from k3s {have} to {want}',
    fix: "if you don't want to roll back, set k3s.version to {have}",
  },
  'finding.patch-again': {
    text: 'k3s {version} was rolled back on {cluster} before, or its run has stopped or its rollout was given up',
    fix: 'approve the plan only if the cause is fixed',
  },
  'finding.way-back.auto-patch': {
    text: 'if k3s {want} causes trouble, you can roll back to {have} and keep all data',
    fix: PIN,
  },
  'run.back.auto-patch': `to roll back to k3s {have}, ${PIN}`,
} satisfies Catalog
