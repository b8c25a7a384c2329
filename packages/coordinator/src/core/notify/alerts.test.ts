import type { Summary } from '@drover/protocol/summary'
import { expect, it } from 'vitest'
import { afterDeliveryAttempt, isAlertDue, type TrackedAlert, updateAlerts } from './alerts.ts'

const cause = (kind: Summary['kind'], mark: Summary['mark'], ...about: readonly string[]): Summary => ({
  kind,
  mark,
  about,
  cluster: 'home',
  sentence: `${kind} ${about.join()}`,
  lines: [],
  to: null,
})
const silent = (...about: readonly string[]): Summary => cause('silent', 'silent', ...about)

type Scenario = {
  readonly causes: (second: number) => readonly Summary[]
  readonly failsUntil?: number
  readonly quietUntil?: number
}

/** Simulates twenty minutes and returns the messages sent, each prefixed with its time in seconds. */
const sent = ({ causes, failsUntil = 0, quietUntil = 0 }: Scenario): readonly string[] => {
  const lines: string[] = []
  let alerts: readonly TrackedAlert[] = []
  for (let second = 0; second < 1_200; second += 5) {
    const now = second * 1_000
    alerts = updateAlerts(alerts, causes(second), { now, newId: () => '' }).flatMap((one) => {
      if (!isAlertDue(one, now, second < quietUntil)) return [one]
      lines.push(`${String(second)} ${one.isTold ? 'over' : 'begun'} ${one.cause.sentence}`)
      return afterDeliveryAttempt(one, second >= failsUntil, now)
    })
  }
  return lines
}

it.each<[string, Scenario, readonly string[]]>([
  ['none for a brief problem', { causes: (at) => (at < 25 ? [silent('a')] : []) }, []],
  [
    'none for a muted problem',
    { causes: (at) => [{ ...silent('a'), ...(at > 10 && { isMuted: true }) }] },
    [],
  ],
  [
    'no resolution for a problem that is only muted',
    { causes: (at) => (at < 600 ? [{ ...silent('a'), ...(at > 100 && { isMuted: true }) }] : []) },
    ['30 begun silent a', '660 over silent a'],
  ],
  [
    'one for a flapping problem, and one when it is resolved',
    { causes: (at) => (at < 300 && at % 80 < 40 ? [silent('a')] : []) },
    ['30 begun silent a', '340 over silent a'],
  ],
  [
    'one while the affected hosts change',
    { causes: (at) => [at < 100 ? silent('a') : at < 200 ? silent('a', 'b') : silent('b')] },
    ['30 begun silent a'],
  ],
  [
    'a second one when another host fails',
    { causes: (at) => [silent('a'), ...(at < 100 ? [] : [silent('b')])] },
    ['30 begun silent a', '130 begun silent b'],
  ],
  [
    'a second one when the problem gets worse',
    { causes: (at) => [at < 100 ? silent('a') : cause('no-writes', 'lost', 'a', 'b')] },
    ['30 begun silent a', '130 begun no-writes a,b'],
  ],
  [
    'one for a pending plan after 15 minutes',
    { causes: () => [cause('plan', 'ask', 'f')] },
    ['900 begun plan f'],
  ],
  [
    'retrying with exponential backoff',
    { causes: () => [silent('a')], failsUntil: 90 },
    [30, 40, 60, 100].map((at) => `${String(at)} begun silent a`),
  ],
  [
    'only urgent ones during quiet hours',
    { causes: () => [silent('a'), cause('failed', 'lost', 'b')], quietUntil: 500 },
    ['30 begun failed b', '500 begun silent a'],
  ],
])('the alerts sent over 20 simulated minutes are: %s', (_, scenario, lines) =>
  expect(sent(scenario)).toEqual(lines),
)
