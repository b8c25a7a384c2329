/**
 * Adds the kind and origin of runs, each cluster's spec run and who imported each artifact, on both
 * databases. Existing runs are classified by their approver and their steps, and default to a user's run of
 * the spec.
 */
export const runPurposeSql = (text: string): string => `
ALTER TABLE run ADD COLUMN kind ${text} NOT NULL DEFAULT 'spec';
ALTER TABLE run ADD COLUMN origin ${text} NOT NULL DEFAULT 'user';
ALTER TABLE artifact ADD COLUMN imported_by ${text};
ALTER TABLE cluster ADD COLUMN spec_run ${text};
UPDATE run SET origin = 'repair' WHERE approved_by = 'repair in the spec';
UPDATE run SET origin = 'catch-up' WHERE approved_by = 'catch-up';
UPDATE run SET origin = 'renew-certificates', kind = 'rotate' WHERE approved_by = 'upgrade.window in the spec';
UPDATE run SET origin = 'os-updates', kind = 'os-update' WHERE approved_by = 'osUpdates.install in the spec';
UPDATE run SET origin = 'os-updates', kind = 'reboot' WHERE approved_by = 'osUpdates.reboot in the spec';
UPDATE run SET origin = 'rollout/' || substr(approved_by, length(approved_by) - 19, 19)
  WHERE approved_by LIKE '% (rollout ro-________________)';
UPDATE run SET kind = 'drain'
  WHERE kind = 'spec' AND state LIKE '{"kind":"done"%' AND id IN (SELECT run_id FROM orders WHERE run_id IS NOT NULL)
  AND NOT EXISTS (SELECT 1 FROM orders WHERE run_id = run.id
    AND kind NOT IN ('node.cordon', 'node.drain', 'node.uncordon', 'host.reboot'));
UPDATE run SET kind = 'reboot'
  WHERE kind = 'drain' AND EXISTS (SELECT 1 FROM orders WHERE run_id = run.id AND kind = 'host.reboot');
UPDATE cluster SET spec_run = (SELECT id FROM run
  WHERE run.cluster = cluster.name AND coalesce(run.cluster_uid, cluster.uid) = cluster.uid
    AND kind NOT IN ('drain', 'reboot') AND NOT (kind = 'os-update' AND state LIKE '{"kind":"cancelled"%')
  ORDER BY started_at DESC, rowid DESC LIMIT 1);
`
