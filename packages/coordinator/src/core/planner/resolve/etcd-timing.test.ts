import { type HostView, type HostMeasurements, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { resolveConfig, type ResolveResult } from './resolve-config.ts'

const NAMES = ['one', 'two', 'three']
const spec = (names: readonly string[]) => buildSpec({ datastore: 'etcd', servers: { names: [...names] } })
const rtt = (ms: number) => ({ rttUs: Object.fromEntries(NAMES.map((name) => [hostIdOf(name), ms * 1000])) })
const server = (name: string, measured: Partial<HostMeasurements>): HostView =>
  buildHost({ name, ip: `10.0.0.${String(11 + NAMES.indexOf(name))}`, measured })
const timingOf = ({ resolved }: ResolveResult): readonly (number | undefined)[] => [
  resolved.etcd?.heartbeatMs,
  resolved.etcd?.electionMs,
]
const whyOf = ({ resolved }: ResolveResult): string =>
  resolved.why
    .filter(({ code }) => code.startsWith('etcd.'))
    .map(formatMessage)
    .join()
const findingsOf = ({ findings }: ResolveResult): readonly string[] =>
  findings.map(({ level, said: text }) => `${level} ${text.code}`)

const three = (measured: Partial<HostMeasurements>, names = NAMES): ReturnType<typeof buildPlannerInput> =>
  buildPlannerInput({ hosts: names.map((name) => server(name, measured)), spec: spec(names) })

describe('resolveEtcdTiming', () => {
  it.each<
    readonly [
      what: string,
      measured: readonly [rttMs: number, fsyncUs: number],
      timing: readonly [heartbeat: number, election: number],
    ]
  >([
    ['quick links and disks: as quick as etcd goes', [0.4, 1_200], [100, 1_000]],
    ['a slow link: one round trip, elections after ten heartbeats', [92.5, 1_200], [100, 1_000]],
    ['a link slower than the quickest heartbeat', [100.1, 1_200], [110, 1_100]],
    ['a slow disk: fifty writes', [0.4, 60_000], [100, 3_000]],
    ['beyond what k3s itself takes', [0.4, 120_000], [500, 5_000]],
  ])(
    "etcd's heartbeat and election timeout follow the measured latencies: %s",
    (_what, [ms, fsyncP99Us], timing) => expect(timingOf(three({ ...rtt(ms), fsyncP99Us }))).toEqual(timing),
  )

  it("etcd timing falls back to k3s's default when a latency is unmeasured, and says which", () => {
    const links = three({})
    const disks = three({ ...rtt(1), fsyncP99Us: null })
    expect([timingOf(links), timingOf(disks)]).toEqual([
      [500, 5_000],
      [500, 5_000],
    ])
    expect([whyOf(links), whyOf(disks)]).toEqual([
      expect.stringContaining('round trip between some'),
      expect.stringContaining('fsync time of some'),
    ])
  })

  it('etcd timing needs each round trip measured from only one end, and none for a single server', () => {
    expect(timingOf(three({}, ['one']))).toEqual([100, 1_000])
    const hosts = [server('one', {}), server('two', rtt(1)), server('three', rtt(1))]
    expect(timingOf(buildPlannerInput({ hosts, spec: spec(NAMES) }))).toEqual([100, 1_000])
  })

  it('returns no timing on SQLite', () =>
    expect(buildPlannerInput({ hosts: [server('one', {})] }).resolved.etcd).toBeUndefined())
})

describe('a cluster that has run', () => {
  const before = three(rtt(0.4), ['one'])
  const ran = withFacts(
    before.input,
    { [hostIdOf('one')]: convergedHostFacts(before.input, hostIdOf('one')) },
    'up',
  )
  const slow = { ...rtt(0.4), fsyncP99Us: 70_000 }
  const again = (
    names: readonly string[],
    {
      sqlite = false,
      previous = before.resolved,
    }: { readonly sqlite?: boolean; readonly previous?: ResolveResult['resolved'] } = {},
  ): ResolveResult => {
    const hosts = Object.fromEntries(
      names.filter((name) => name !== 'one').map((name) => [hostIdOf(name), server(name, slow)]),
    )
    const base = { ...ran, view: { ...ran.view, hosts: { ...ran.view.hosts, ...hosts } } }
    return resolveConfig({
      ...base,
      spec: sqlite ? buildSpec() : spec(names),
      incarnation: 1,
      artifacts: before.resolved.artifacts,
      previous,
    })
  }

  it('a running cluster keeps its etcd timing, and warns when a slower server is added', () => {
    const grown = again(NAMES)
    expect([timingOf(grown), whyOf(grown)]).toEqual([[100, 1_000], whyOf(before)])
    expect(findingsOf(grown)).toContain('asks finding.etcd-timing')
    expect(findingsOf(again(NAMES, { previous: grown.resolved }))).toContain('note finding.etcd-timing')
    expect(findingsOf(again(['one']))).toEqual([])
  })

  it('rejects going back from etcd to SQLite', () =>
    expect(findingsOf(again(['one'], { sqlite: true }))).toContain('fatal finding.to-sqlite'))

  it('the datastore may change from etcd to SQLite if the cluster has never started', () => {
    const base = {
      ...before.input,
      spec: buildSpec(),
      incarnation: 1,
      artifacts: before.resolved.artifacts,
      previous: before.resolved,
    }
    expect(findingsOf(resolveConfig(base))).toEqual([])
  })
})
