import { seededRandom } from '../builders/random.ts'
import { type ActionName, ACTIONS } from './actions.ts'
import type { ClusterName } from './specs.ts'

/** An action, its cluster, and for some actions the number of a member. Without one, it is the last. */
export type Step = `${ActionName} ${ClusterName}` | `${ActionName} ${ClusterName} ${number}`

type Phases = readonly (readonly ActionName[])[]

/** A change is interrupted, and then automation meets it. */
const CHANGE_PHASES: Phases = [
  ['set-secret', 'backup', 'lose-host', 'plan'],
  ['apply', 'apply', 'rollout', 'canary', 'canary', 'approve'],
  ['tick', 'backup', 'backup', 'wait', 'delete-secret', 'replace-key'],
  ['cancel', 'cancel', 'pause', 'pause', 'cancel-rollout', 'cancel-rollout', 'pause-rollout', 'set-secret'],
  ['drain', 'drain', 'uncordon', 'reboot', 'restore', 'restore', 'takeover'],
  ['renewal', 'repair', 'wait', 'wait', 'retry', 'resume-rollout', 'approve'],
]

/** Work is open, the machines go away, something changes meanwhile, and they return. */
const OUTAGE_PHASES: Phases = [
  [
    'slow-steps',
    'ignore-poweroff',
    'link-down',
    'patch-release',
    'new-kernel',
    'certificates-expire',
    'clock-ahead',
    'off',
  ],
  [
    'upgrade',
    'upgrade',
    'upgrade',
    'apply',
    'window-opens',
    'rollout',
    'drain',
    'snapshot',
    'drill',
    'volume-backup',
  ],
  [
    'shutdown',
    'shutdown',
    'begin-shutdown',
    'shutdown-with-coordinator',
    'power-cut',
    'off',
    'declare-off',
    'drill',
  ],
  [
    'lease',
    'lease',
    'router',
    'router',
    'early-move',
    'link-down',
    'days',
    'hour',
    'clock-behind',
    'coordinator-clock-jumps',
  ],
  ['power-on', 'power-on', 'power-on', 'on', 'links-up'],
  ['wait', 'wait', 'hour', 'window', 'shutdown', 'takeover'],
]

const ANY = Object.keys(ACTIONS) as readonly ActionName[]
export const SEQUENCE_LENGTH = 20

/**
 * A sequence is made of rounds, which take one action from each phase, or none, or any other. Uniformly drawn
 * actions would rarely tell either story.
 */
export const drawSequence = (seed: number): readonly Step[] => {
  const random = seededRandom(seed)
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T
  const steps: Step[] = []
  while (steps.length < SEQUENCE_LENGTH) {
    const cluster = pick(['edge', 'home'] as const)
    for (const phase of pick([CHANGE_PHASES, OUTAGE_PHASES, OUTAGE_PHASES]))
      if (random() < 0.85)
        steps.push(`${pick(random() < 0.8 ? phase : ANY)} ${cluster} ${pick([0, 1, 2, 3, 4, 5])}`)
  }
  return steps.slice(0, SEQUENCE_LENGTH)
}

/** Some choices depend on the hosts' IDs, so each hundred sequences has hosts of its own. */
export const hostSeedOf = (seed: number): number => Math.floor(seed / 100)
