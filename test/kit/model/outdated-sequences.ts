import type { Step } from './draw.ts'

/** Short sequences that once broke a promise, because the coordinator's knowledge of its hosts was outdated. */
export const OUTDATED_SEQUENCES: Readonly<Record<string, readonly Step[]>> = {
  'a server is lost after a move and a repair that the database has missed': [
    'hang home 1',
    'early-move home 5',
    'hour home',
    'backup home',
    'apply home',
    'wait home',
    'restore home',
    'repair home',
  ],
  'a server is replaced although the database has missed a shrinking and a reinstall': [
    'backup home',
    'shrink home 2',
    'reinstall home 1',
    'wait home',
    'restore home',
  ],
  'a cluster moves with a replacement that the database has missed': [
    'backup home',
    'repair home',
    'restore home',
    'power-cut home',
    'router home',
  ],
  'a server is replaced although the database has missed two restores that its agent has had': [
    'backup edge',
    'reinstall edge 2',
    'wait edge',
    'restore-snapshot edge 4',
    'wait edge',
    'restore-and-hold edge',
  ],
  'a shutdown that reaches no host leaves no plan to approve': [
    'upgrade edge',
    'shutdown edge',
    'shutdown edge',
    'backup home',
    'restore-and-hold home',
  ],
  'the restore hold hides an upgrade that a drain has replaced': [
    'upgrade edge',
    'drain edge',
    'backup home',
    'restore-and-hold home',
  ],
  'a server that is off through two moves can be replaced': [
    'shutdown-with-coordinator edge 3',
    'early-move edge 0',
    'off edge 1',
    'early-move edge 3',
  ],
  'an automatic move keeps the admins that a stopped run has given the new network': [
    'early-move edge 0',
    'off edge 1',
    'early-move edge 3',
  ],
  'the admins reach a new agent that was off while the network moved again': [
    'shutdown edge',
    'early-move edge 2',
    'new-disk edge 1',
    'wait edge',
    'link-down edge 1',
    'lease edge 2',
    'power-cut edge',
    'router edge',
    'on edge 4',
    'upgrade edge',
  ],
}
