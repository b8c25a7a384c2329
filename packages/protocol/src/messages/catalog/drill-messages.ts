/** Messages about restore drills. */
export const DRILL_MESSAGES = {
  'step.backup.drill': 'test the backup of snapshot {name} of cluster {cluster} in an isolated k3s',
  'why.backup.drill': 'only a restore proves that a backup works',
  'drill.passed':
    'the restore drill of {cluster} passed: backup {backup} from {location} restored on {host} with {objects}',
  'drill.failed': 'the restore drill of {cluster} failed for backup {backup} from {location}: {reason}',
  'drill.skipped': 'the restore drill of {cluster} was skipped: {reason}',
} as const
