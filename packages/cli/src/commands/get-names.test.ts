import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { DISCARDED_PLAN, SAMPLE_CLUSTER, SAMPLE_HOST, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { CliError } from '../cli-error.ts'

const ADDON = { name: 'metallb', version: '1.0', applied: true, ready: true, said: null, changedOn: [] }
const MANIFEST = 'kind: ConfigMap\ndata:\n  Makefile: "all:\n\ttrue"\n'
const event = (id: string, minutesAgo: number) => ({
  id,
  at: FAKE_CLOCK_START - minutesAgo * 60_000,
  who: null,
  from: null,
  text: id,
  cluster: 'home',
  forecast: null,
  refused: null,
})
const UNKNOWN = new CliError(1, 'there is no cluster called hmoe (resource.unknown)', {
  code: 'resource.unknown',
})
const answers = {
  'GET /api/v1/hosts': [
    SAMPLE_HOST,
    { ...SAMPLE_HOST, name: 'node-2', labels: { zone: 'a' }, online: false, node: 'notReady' },
    { ...SAMPLE_HOST, name: 'spare', labels: { zone: 'b' }, cluster: null, node: null, online: false },
  ],
  'GET /api/v1/clusters': [{ ...SAMPLE_CLUSTER, addons: [ADDON] }],
  'GET /api/v1/clusters/home': SAMPLE_CLUSTER,
  'GET /api/v1/clusters/hmoe': UNKNOWN,
  'GET /api/v1/backup-status?cluster=hmoe': UNKNOWN,
  'GET /api/v1/runs?cluster=hmoe': UNKNOWN,
  'GET /api/v1/firings': [],
  'GET /api/v1/certificates': [],
  'GET /api/v1/versions': [],
  'GET /api/v1/clusters/home/spec': {
    text: 'cluster: home # ours\naddons:\n  - { name: a, manifest: a.yaml }\n',
    files: { 'a.yaml': MANIFEST },
    isOriginal: true,
  },
  [`GET /api/v1/runs/${SAMPLE_RUN.id}`]: SAMPLE_RUN,
  'GET /api/v1/forecasts': [DISCARDED_PLAN],
  [`GET /api/v1/forecasts/${DISCARDED_PLAN.id}/outline`]: DISCARDED_PLAN,
  'GET /api/v1/snapshots': [],
  'GET /api/v1/tokens': [],
  'GET /api/v1/access': [],
  'GET /api/v1/log?by=drover': { entries: [event('e4', 1), event('e3', 2)], earlier: '1-3' },
  'GET /api/v1/log?by=drover&before=1-3': { entries: [event('e2', 3), event('e1', 90)], earlier: null },
}
const run = (line: string) => runCliCommand(line.split(' '), { answers })

describe('drover get with names', () => {
  it.each([
    ['host node-1', 'node-1'],
    ['nodes', 'node-1 node-2 spare'],
    ['hosts spare node-1', 'spare node-1'],
    ['nodes home', 'node-1 node-2'],
    ['hosts --cluster home -l zone', 'node-2'],
    ['hosts -l zone=c', ''],
    ['cluster home', 'home'],
    [`runs ${SAMPLE_RUN.id}`, SAMPLE_RUN.id],
    ['plans', DISCARDED_PLAN.id],
    [`plan ${DISCARDED_PLAN.id}`, DISCARDED_PLAN.id],
    ['add-ons home metallb', 'metallb'],
    ['events', 'e3 e4'],
    ['events --since 1h', 'e2 e3 e4'],
  ])('`drover get %s` lists %j', async (line, names) => {
    const { code, said } = await run(`get ${line} -o name`)
    expect([code, said.out.trim().replaceAll('\n', ' ')]).toEqual([0, names])
  })

  it('JSON is an object for one name, and otherwise a list', async () => {
    const results = await Promise.all(
      ['host spare', 'hosts -l zone=b'].map((line) => run(`get ${line} -o json`)),
    )
    expect(results.map(({ said }) => JSON.parse(said.out) as unknown)).toMatchObject([
      { name: 'spare' },
      [{ name: 'spare' }],
    ])
  })

  it.each([
    ['get host sapre', 1, 'Hosts: node-1, node-2, spare. Did you mean spare?'],
    ['get cluster hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['status hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['snapshot list hmoe', 1, 'Did you mean home?'],
    ['get snapshots hmoe', 1, 'there is no cluster called hmoe'],
    ['get backups hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get backup-status hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get runs hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get jobs hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get certificates hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get versions hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['get hosts --cluster hmoe', 1, 'Clusters: home. Did you mean home?'],
    ['backup list hmoe', 1, 'Did you mean home?'],
    ['get snapshot nightly', 1, 'there is no snapshot called nightly'],
    ['get hsots', 2, 'Did you mean hosts?'],
    ['get clusters -l a=b', 2, '--selector is only for hosts, os-updates and tokens'],
  ])('`drover %s` exits with %i and says %j', async (line, code, text) => {
    const result = await run(line)
    expect([result.code, result.said.err]).toEqual([code, expect.stringContaining(text)])
  })

  it.each([
    ['get spec', 'get spec home'],
    ['snapshot list home', 'get snapshots home'],
    ['token list -o json', 'get tokens -o json'],
  ])('`drover %s` prints the same as `drover %s`', async (...lines) => {
    const [first, second] = await Promise.all(lines.map(run))
    expect([first?.code, first?.said]).toEqual([0, second?.said])
  })

  it("a host that isn't connected isn't shown as active", async () => {
    expect((await run('get hosts')).said.out).toMatch(
      /node-1 +active .*\nnode-2 +down .*\nspare +unreachable /,
    )
  })
})

describe('drover get spec', () => {
  it('the spec keeps its comments, and contains its manifests unchanged', async () => {
    const { out } = (await run('get spec home')).said
    expect(out).toContain('# ours')
    expect(parse(out)).toEqual({ cluster: 'home', addons: [{ name: 'a', manifest: MANIFEST }] })
  })

  it('with -o json it is the stored spec', async () => {
    expect(JSON.parse((await run('get spec home -o json')).said.out)).toMatchObject({ cluster: 'home' })
  })
})
