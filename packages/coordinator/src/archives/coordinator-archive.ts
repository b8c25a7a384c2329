/**
 * The files in a backup of the coordinator. Each has the path that it has in the data directory, and a file
 * that doesn't exist there is left out. The audit log is part of the database.
 */
export const COORDINATOR_ARCHIVE_FILES = [
  'config.json',
  'proxy.env',
  'removed',
  'keys/coordinator.key',
  'keys/kek',
  'keys/succession',
  'keys/tls.key',
  'keys/tls.crt',
  'drover.db',
] as const
