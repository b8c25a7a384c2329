import { seededRandom } from '../../kit/builders/random.ts'
import { type EventName, EVENTS } from './events.ts'

/**
 * `server` counts from 1. A replacement takes the number of the lost host. For a volume, it counts the
 * claims.
 */
export type DrawnEvent = { readonly name: EventName; readonly server: number }

/** Events that overlap. The cluster must recover before the next round. */
export type Round = readonly DrawnEvent[]

const NAMES = Object.keys(EVENTS) as readonly EventName[]
/** These switch several hosts themselves, wait for an admin who needs the others, or undo writes. */
const ALONE: readonly EventName[] = [
  'site-power-cut',
  'shutdown',
  'rolling-reboot',
  'lost-host',
  'snapshot-restore',
  'volume-restore',
]
const INTERRUPTIONS: readonly EventName[] = ['power-cut', 'power-cut', 'long-power-cut', 'new-address']
const OVERLAP_SHARE = 0.5

/** Every kind comes once before any comes again. There is only one newer k3s, and so one upgrade. */
export const drawRounds = (seed: number, events: number): readonly Round[] => {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const rounds: Round[] = []
  const remaining = [...NAMES]
  while (rounds.flat().length < events) {
    if (remaining.length === 0) remaining.push(...NAMES.filter((name) => name !== 'upgrade'))
    const name = remaining.splice(below(remaining.length), 1)[0] as EventName
    const first = { name, server: 1 + below(3) }
    const second = {
      name: INTERRUPTIONS[below(INTERRUPTIONS.length)] as EventName,
      server: 1 + ((first.server + below(2)) % 3),
    }
    rounds.push(!ALONE.includes(name) && random() < OVERLAP_SHARE ? [first, second] : [first])
  }
  return rounds
}

export const formatRound = (round: Round): string =>
  round.map(({ name, server }) => `${name}:${String(server)}`).join('+')

export const parseRound = (text: string): Round =>
  text.split('+').map((event) => {
    const [, given, server = '1'] = /^([a-z-]+)(?::([123]))?$/.exec(event) ?? []
    const name = NAMES.find((known) => known === given)
    if (name === undefined) throw new Error(`"${event}" isn't EVENT or EVENT:SERVER`)
    return { name, server: Number(server) }
  })
