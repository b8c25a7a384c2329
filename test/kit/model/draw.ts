import { seededRandom } from '../builders/random.ts'
import { type ActionName, ACTIONS } from './actions.ts'
import { type ClusterName, CLUSTERS } from './specs.ts'
import { FLEET_EVENTS } from './fleet-events.ts'

/** An action, its cluster, and for some actions the number of a member. Without one, it is the last. */
export type Step = `${EventName} ${ClusterName}` | `${EventName} ${ClusterName} ${number}`

export type EventName = ActionName | keyof typeof FLEET_EVENTS

type Phases = readonly (readonly EventName[])[]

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
    'pulls-fail',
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
    'volume-move',
    'restore-namespace',
  ],
  [
    'shutdown',
    'shutdown',
    'begin-shutdown',
    'shutdown-with-coordinator',
    'power-cut',
    'off',
    'hang',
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
    'restore-lost',
  ],
  ['power-on', 'power-on', 'power-on', 'on', 'links-up'],
  ['wait', 'wait', 'hour', 'window', 'shutdown', 'takeover'],
]

/** A person's request is under way, and a host, the network or the coordinator fails. */
const LOSS_PHASES: Phases = [
  ['backup', 'backup', 'shrink', 'failing-steps', 'failing-steps', 'slow-steps', 'snapshot'],
  [
    'rotate',
    'rotate',
    'restore-snapshot',
    'grow',
    'grow',
    'shrink',
    'delete-host',
    'restore-namespace',
    'reboot-all',
    'upgrade',
  ],
  ['lose', 'lose', 'new-disk', 'reinstall', 'partition', 'partition', 'off', 'coordinator-host-off'],
  ['coordinator-host-lost', 'restore-and-hold', 'restore', 'lease', 'wait', 'cancel', 'retry'],
  ['links-up', 'end-hold', 'wait', 'hour'],
]

/** A run stays stopped, the cluster needs upkeep, and nobody types anything. */
const STOPPED_PHASES: Phases = [
  [
    'stuck-upgrade',
    'stuck-upgrade',
    'stuck-growth',
    'stuck-shrinking',
    'stuck-reboot',
    'stuck-os-update',
    'bad-option',
    'paused-upgrade',
    'cancelled-upgrade',
    'paused-change',
    'cancelled-change',
  ],
  ['lease', 'lease', 'repair', 'certificates-expire-soon', 'window', 'takeover'],
  ['hour', 'hour', 'backup-day'],
  ['lease', 'repair', 'renewal', 'router', 'off', 'patch-release'],
  ['hour', 'hour', 'days'],
]

/** Some shops are closed, the template changes, and something interrupts its rollout. */
const FLEET_PHASES: Phases = [
  ['close', 'close', 'close-others', 'line-down', 'admit'],
  ['good-revision', 'good-revision', 'bad-revision', 'bad-revision', 'hand-over', 'hand-over'],
  ['next-wave', 'next-wave', 'afternoon', 'unplug', 'admit'],
  ['unplug', 'cancel-revision', 'same-revision', 'restart', 'afternoon'],
  ['night', 'afternoon', 'same-revision', 'open'],
  ['open', 'open-all', 'open-all'],
]

/** A revision passes its rollout and breaks its boxes at their next boot. Then more boxes turn up. */
const LATE_FAULT_PHASES: Phases = [
  ['close', 'close', 'close-others', 'break-workload'],
  ['late-revision', 'late-revision', 'good-revision'],
  ['afternoon'],
  ['reboot-open', 'reboot-open', 'break-workload'],
  ['close', 'restart', 'same-revision', 'night'],
  ['open-all', 'open-all', 'admit'],
  ['afternoon', 'next-wave'],
]

export const SHOPS = ['shop-1', 'shop-2', 'shop-3', 'shop-4', 'shop-5', 'shop-6'] as const

const OF_CLUSTERS = {
  clusters: CLUSTERS,
  rounds: [CHANGE_PHASES, OUTAGE_PHASES, OUTAGE_PHASES, LOSS_PHASES, STOPPED_PHASES],
  events: Object.keys(ACTIONS) as readonly EventName[],
}
const OF_FLEET = {
  clusters: SHOPS,
  rounds: [FLEET_PHASES, FLEET_PHASES, LATE_FAULT_PHASES],
  events: Object.keys(FLEET_EVENTS) as readonly EventName[],
}

/** Every fifth hundred of seeds is about a template's fleet. */
export const isFleetSeed = (seed: number): boolean => hostSeedOf(seed) % 5 === 4

export const choicesOf = (seed: number) => (isFleetSeed(seed) ? OF_FLEET : OF_CLUSTERS)

export const SEQUENCE_LENGTH = 20

/**
 * A sequence is made of rounds, which take one action from each phase, or none, or any other. Uniformly drawn
 * actions would rarely tell either story.
 */
export const drawSequence = (seed: number): readonly Step[] => {
  const random = seededRandom(seed)
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T
  const { clusters, rounds, events } = choicesOf(seed)
  const steps: Step[] = []
  while (steps.length < SEQUENCE_LENGTH) {
    const cluster = pick<ClusterName>(clusters)
    for (const phase of pick(rounds))
      if (random() < 0.85)
        steps.push(`${pick(random() < 0.8 ? phase : events)} ${cluster} ${pick([0, 1, 2, 3, 4, 5])}`)
  }
  return steps.slice(0, SEQUENCE_LENGTH)
}

/** Some choices depend on the hosts' IDs, so each hundred sequences has hosts of its own. */
export const hostSeedOf = (seed: number): number => Math.floor(seed / 100)
