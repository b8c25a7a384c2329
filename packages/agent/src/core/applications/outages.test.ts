import { expect, it } from 'vitest'
import { judgeOutages, type Outage, recordSample, withCause, workloadProblemsOf } from './outages.ts'

const workloadOf = (name: string, isBackingOff = false) =>
  ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace: 'shop',
    name,
    uid: name,
    isBackingOff,
    startMs: 0,
  }) as const

const CAUSES = {
  d: { reason: 'ImagePullFailing' },
  c: { reason: 'CrashLoopBackOff' },
  '.': { reason: 'PodsNotReady' },
} as const

/**
 * Plays samples that are 30 s apart: `d` is down, `c` in a crash loop, and `.` ready. Returns what is
 * reported of the first workload: `!` lasting, `?` not yet, `.` nothing.
 */
const play = (...series: readonly string[]): string => {
  let outages: readonly Outage[] = []
  return Array.from(series[0] ?? '', (_, sample) => {
    const now = sample * 30_000
    const stateOf = (name: string) => series[Number(name)]?.[sample] as keyof typeof CAUSES
    const down = series.map((_one, at) => String(at)).filter((name) => 'dc'.includes(stateOf(name)))
    const sampled = recordSample(
      outages,
      down.map((name) => workloadOf(name, stateOf(name) === 'c')),
      { now, wallTime: now },
    )
    outages = judgeOutages(
      sampled.map((one) => withCause(one, CAUSES[stateOf(one.workload.name)], now)),
      now,
    )
    const problem = workloadProblemsOf(outages).find(({ name }) => name === '0')
    return problem === undefined ? '.' : '?!'[Number(problem.isLasting)]
  }).join('')
}

it.each([
  ['a slow start never lasts', ['dddddddd....'], '????????....'],
  ['five minutes without a ready pod last, until one stays ready', ['dddddddddddd...d'], '??????????!!!!.?'],
  ['a pod that is ready now and then stays one outage', ['ddddddddddd.d.d..d.d'], '??????????!!!!!!!!!!'],
  ['most of five minutes last too', ['dddd.ddddddd'], '????.?????!!'],
  ['short outages in a row never last', ['dd..dd..dd..dd..dd'], '??..??..??..??..??'],
  ['a crash loop lasts sooner, also while it is ready between crashes', ['ccccc.cc....'], '???!!!!!!!..'],
  ['a crash loop may be waiting for a neighbour that is starting', ['cccccc', 'ddddd.'], '?????!'],
])('%s', (_, series, reported) => {
  expect(play(...series)).toBe(reported)
})

it('a crash stays the cause while the container runs for a moment, but not after five minutes without one', () => {
  const [down] = recordSample([], [workloadOf('web')], { now: 0, wallTime: 0 })
  const crashing = withCause(down as Outage, CAUSES.c, 0)
  const running = withCause(crashing, CAUSES['.'], 120_000)
  expect(running.diagnosis?.cause.reason).toBe('CrashLoopBackOff')
  expect(withCause(running, CAUSES['.'], 300_000).diagnosis?.cause.reason).toBe('PodsNotReady')
})
