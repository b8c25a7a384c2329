/**
 * Deletes what routine work has left when it succeeded, on both databases. Of its events, only those of
 * volumes were many.
 */
export const ROUTINE_HISTORY_SQL = `
DELETE FROM orders WHERE run_id IS NULL AND state LIKE '{"kind":"done"%' AND kind IN ('archive.read', 'binary.prepare',
  'copies.read', 'copies.store', 'release.store', 'snapshot.copy', 'volume.backup', 'volume.copy', 'workload.start', 'workload.stop');
DELETE FROM event WHERE run IS NULL AND said LIKE '%"kind":"volume.backup"%'
  AND (said LIKE '%"code":"order.sent"%' OR said LIKE '%"code":"order.done"%');
`
