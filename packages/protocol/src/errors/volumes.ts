import type { ErrorEntry } from './entry.ts'

/** Errors of volume backups and restores. */
export const VOLUME_ERRORS = {
  'volume.path': {
    status: 409,
    retryable: false,
    cause: "A PersistentVolume's path isn't a folder below k3s's folder for local-path volumes.",
    remedy: 'Move the data to a claim that local-path-provisioner creates, or exclude the claim in the spec.',
  },
  'volume.failed': {
    status: 500,
    retryable: false,
    cause: "restic, or the command in the claim's pod, has failed.",
    remedy: 'Fix what the message names, then run the command again.',
  },
  'volume.load': {
    status: 500,
    retryable: false,
    cause: "A dump wasn't loaded completely. The claim still has the volume that it had before.",
    remedy: 'Do what the message says. `drover get volumes CLUSTER -o wide` lists the other backups.',
  },
  'volume.damaged': {
    status: 500,
    retryable: false,
    cause: "A file of the volume backups is damaged or missing on the coordinator's disk.",
    remedy:
      'Drover now checks all files, and fetches damaged ones from their copies. Try again in a few minutes, or choose another backup.',
  },
  'volume.workload': {
    status: 409,
    retryable: false,
    cause: "The claim or its pods aren't in a state that allows this.",
    remedy: 'Do what the message says, then run the command again.',
  },
  'volume.file-exists': {
    status: 409,
    retryable: false,
    cause: 'The volume has a file of that name, with another content, owner or mode. It is unchanged.',
    remedy: 'Restore the file under another name with --as, or replace it with --overwrite.',
  },
  'volume.owner': {
    status: 409,
    retryable: false,
    cause:
      "An operator, an autoscaler or a GitOps tool manages the claim or its workload, and undoes Drover's change.",
    remedy:
      'For a backup, give the claim the mode dump or live in volumeBackups.claims. For a restore, choose a new name with --as.',
  },
  'volume.outdated': {
    status: 409,
    retryable: false,
    cause:
      'The pods of a claim have run since it was copied for a move, because a tool scaled them up or the move was interrupted.',
    remedy: 'No write is lost. Start a new move.',
  },
  'volume.stalled': {
    status: 500,
    retryable: true,
    cause:
      'A backup, copy, check or prune made no progress, or a backup kept a workload stopped for too long.',
    remedy:
      'Check the disk and the network of the machine that the message names. Drover tries again by itself.',
  },
  'volume.busy': {
    status: 503,
    retryable: true,
    cause: 'The coordinator is pruning the volume backups, or fetching them from their copies.',
    remedy: 'Try again in a few minutes.',
  },
} as const satisfies Record<string, ErrorEntry>
