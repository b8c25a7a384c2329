import type { Step } from './draw.ts'

/**
 * In each, a run stays unfinished, and then the cluster needs upkeep. On the hosts of seed 0, a shrinking
 * keeps member 0, and member 1 restarts first.
 */
export const STOPPED_SEQUENCES: Readonly<Record<string, readonly Step[]>> = {
  'certificates are renewed after an OS update has failed': [
    'stuck-os-update edge 1',
    'days edge',
    'renewal edge',
    'hour edge',
  ],
  'the only server is moved after an OS update has failed': [
    'stuck-os-update edge 1',
    'lease edge 0',
    'hour edge',
    'hour edge',
  ],
  "a server is moved although an upgrade's download fails": [
    'stuck-upgrade home 0',
    'window home',
    'lease home 1',
    'hour home',
    'hour home',
  ],
  'no restore is advised when a shrinking loses its staying server, and the router is replaced': [
    'shrink home 0',
    'lose home 0',
    'router home',
    'hour home',
  ],
  "the staying server is moved although a shrinking can't drain": [
    'stuck-shrinking home',
    'lease home 0',
    'hour home',
    'hour home',
  ],
  'a server is moved after another has rolled back a bad option': [
    'bad-option home',
    'lease home 2',
    'hour home',
    'hour home',
  ],
  'a server is moved after it has rolled back a bad option': [
    'bad-option home',
    'lease home 1',
    'hour home',
    'hour home',
  ],
  'a dead server is replaced while an upgrade is paused': [
    'paused-upgrade home 1',
    'repair home',
    'hour home',
  ],
  "the only server is moved although the new servers' downloads fail": [
    'stuck-growth edge',
    'lease edge 0',
    'hour edge',
    'hour edge',
  ],
  "a snapshot and a claim are backed up while an upgrade's download fails": [
    'stuck-upgrade edge 1',
    'backup-day edge',
    'hour edge',
  ],
}
