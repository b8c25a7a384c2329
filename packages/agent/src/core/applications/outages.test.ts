import { expect, it } from 'vitest'
import { judgeOutages, type Outage, recordSample, withDiagnosis, workloadProblemsOf } from './outages.ts'

const workloadOf = (name: string) =>
  ({
    kind: 'Deployment',
    namespace: 'shop',
    name,
    uid: name,
    selector: '',
    refusal: undefined,
    addon: undefined,
  }) as const

const DIAGNOSES = {
  d: { cause: { reason: 'ImagePullFailing' }, isBackingOff: false, hasLeftCrashLoop: true },
  c: { cause: { reason: 'CrashLoopBackOff' }, isBackingOff: true, hasLeftCrashLoop: false },
  r: { cause: { reason: 'PodsNotReady' }, isBackingOff: false, hasLeftCrashLoop: false },
  '.': { cause: { reason: 'PodsNotReady' }, isBackingOff: false, hasLeftCrashLoop: true },
} as const

/**
 * Plays samples that are 30 s apart: `d` is down, `c` in a crash loop, `r` ready after a restart, and `.`
 * ready. Returns what is reported of the first workload: `!` lasting, `?` not yet, `.` nothing.
 */
const play = (...series: readonly string[]): string => {
  let outages: readonly Outage[] = []
  return Array.from(series[0] ?? '', (_, sample) => {
    const now = sample * 30_000
    const stateOf = (name: string) => series[Number(name)]?.[sample] as keyof typeof DIAGNOSES
    const down = series.map((_one, at) => String(at)).filter((name) => 'dc'.includes(stateOf(name)))
    const sampled = recordSample(outages, down.map(workloadOf), { now, wallTime: now })
    outages = judgeOutages(
      sampled.map((one) => withDiagnosis(one, DIAGNOSES[stateOf(one.workload.name)], now)),
      now,
    )
    const problem = workloadProblemsOf(outages, now).find(({ name }) => name === '0')
    return problem === undefined ? '.' : '?!'[Number(problem.isLasting)]
  }).join('')
}

it.each([
  ['a slow start never lasts', ['dddddddd....'], '????????....'],
  ['five minutes without a ready pod last, until one is ready', ['dddddddddddd.d'], '??????????!!.?'],
  ['most of five minutes last too', ['dddd.ddddddd'], '????.?????!!'],
  ['short outages in a row never last', ['dd..dd..dd..dd..dd'], '??..??..??..??..??'],
  ['a crash loop lasts sooner, also while it is ready between crashes', ['cccccrccrrrr'], '???!!!!!!!..'],
  ['a new pod ends a crash loop at once', ['ccccc.'], '???!!.'],
  ['a crash loop may be waiting for a neighbour that is starting', ['cccccc.', 'ddddd..'], '?????!.'],
])('%s', (_, series, reported) => {
  expect(play(...series)).toBe(reported)
})

it('a crash stays the cause while the container runs for a moment, but not after five minutes without one', () => {
  const [down] = recordSample([], [workloadOf('web')], { now: 0, wallTime: 0 })
  const crashing = withDiagnosis(down as Outage, DIAGNOSES.c, 0)
  const running = withDiagnosis(crashing, DIAGNOSES.r, 120_000)
  expect(running.diagnosis?.cause.reason).toBe('CrashLoopBackOff')
  expect(withDiagnosis(running, DIAGNOSES.r, 300_000).diagnosis?.cause.reason).toBe('PodsNotReady')
})
