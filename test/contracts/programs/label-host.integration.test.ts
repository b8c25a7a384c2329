import { formatAuditAction } from '@drover/protocol/summary'
import { describe, expect, it } from 'vitest'
import { readAudit } from '../../../packages/coordinator/src/store/auth/audit.ts'
import { REPAIR_TASK } from '../../../packages/coordinator/src/automation/policies/tasks.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { runCliCommand } from '../../kit/cli/run-command.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { advanceOneSecond, enrolThreeServersAndWorker, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  enrolWithToken,
  makeScriptedHost,
} from '../../kit/coordinator/scripted-host.ts'
import { useSite } from '../../kit/coordinator/use-site.ts'

it.each([
  ['node a x=y', 'servers.labels'],
  ['host a', 'which label?'],
  ['host x=y', 'which host?'],
  ['host a x=y,z=1', "isn't a valid label"],
  ['host a =y', "isn't a valid label"],
  ['host a __proto__=y', "isn't a valid label"],
  ['host a x=${id}', "isn't a valid label"],
  ['host a x=y x-', 'given twice'],
])('`drover label %s` is a usage error', async (line, message) => {
  const { code, said, sent } = await runCliCommand(['label', ...line.split(' ')])
  expect([code, said.err, sent]).toEqual([2, expect.stringContaining(message), []])
})

describe('drover label host', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const label = (line: string, token = fixture.admin) =>
    runCliAgainst({ coordinator: fixture.coordinator, token }, ['label', 'host', ...line.split(' ')])
  const labelsOf = async (name: string): Promise<unknown> =>
    (await callApi(fixture.coordinator, `GET /api/v1/hosts/${name}`, { token: fixture.admin })).json['labels']

  it('labels are audited, need --overwrite to be replaced, and survive a restart and a reconnection', async () => {
    expect((await label('node-1 node-2 site=a toString= role- absent-')).out).toBe(
      'node-1 now has site=a toString=\nnode-2 now has site=a toString=\nNo cluster plans differently.\n',
    )
    expect(
      (await readAudit(fixture.coordinator.context.db, { after: 0, since: 0, limit: 100 })).map(
        formatAuditAction,
      ),
    ).toContain('changed the labels of node-1 (site=a toString= role- absent-)')
    expect(await label('node-3 node-1 site=b')).toMatchObject({
      code: 3,
      err: expect.stringContaining('--overwrite') as string,
    })
    expect(await label('node-3 nod-1 site=b')).toMatchObject({ code: 1, out: '' })
    expect(await labelsOf('node-3')).toEqual({ role: 'server' })
    const request = { token: fixture.admin, body: { set: { site: 'b' } } }
    expect((await callApi(fixture.coordinator, 'POST /api/v1/hosts/node-1/labels', request)).status).toBe(409)
    expect(JSON.parse((await label('node-1 site=b toString- --overwrite -o json')).out)).toEqual([
      { host: 'node-1', labels: { site: 'b' }, changed: ['site=b', 'toString-'], clusters: [] },
    ])
    const { root, clock, stop } = fixture.coordinator
    await stop()
    fixture.coordinator = await startTestCoordinator({ root, clock })
    await enrolWithToken(fixture.coordinator, fixture.site.hosts[0], '')
    expect(await labelsOf('node-1')).toEqual({ site: 'b' })
  })

  it('a label changes no cluster, and the command says what the next plan would do', async () => {
    await fixture.startRun()
    await fixture.until('done')
    const steps = fixture.ledger()
    expect((await label('node-2 role-')).out).toContain('remove node-2 and uninstall its k3s')
    expect((await label('node-4 role=worker --overwrite')).out).toContain(
      "Cluster home hasn't changed. Its next plan would remove node-2 and uninstall its k3s, add node-4 as an agent.\nTo review and apply that: drover apply home\n",
    )
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(fixture.ledger()).toEqual(steps)
    expect((await fixture.forecast()).text).toContain('k3s.uninstall')
    const scoped = await fixture.coordinator.token('operator', { cluster: 'home' })
    expect((await label('node-2 role=worker', scoped)).out).toMatch(
      /^[^4]*selects its current hosts again[^4]*$/,
    )
    expect((await label('node-2 a=b', await fixture.coordinator.token('viewer'))).code).toBe(1)
  })

  it('an automatic repair replaces the dead server, and adds or removes no host because of changed labels', async () => {
    const { coordinator, site } = fixture
    await fixture.approve(
      await fixture.forecast(
        `${SMALL_SPEC.replace('server } }', 'server }, count: 3 }')}repair: { after: 15m }\n`,
      ),
    )
    await fixture.until('done')
    const spares = [5, 6].map((at) =>
      makeScriptedHost({ name: `node-${String(at)}`, ip: `10.0.0.1${String(at)}` }),
    )
    for (const host of spares) await enrolHost(coordinator, host)
    fixture.site = { ...site, hosts: [...site.hosts, ...spares] }
    for (const line of ['node-5 role=server', 'node-6 role=worker', 'node-2 node-3 role-']) await label(line)
    const dead = site.hosts[3] ?? site.hosts[0]
    const alive = fixture.site.hosts.toSpliced(3, 1)
    await disconnectHost(coordinator, dead)
    delete site.nodes[dead.name]
    coordinator.clock.advance(16 * 60_000)
    for (const host of alive) await connectHost(coordinator, host, site.nodes)
    await advanceOneSecond(coordinator, fixture.site)
    await runTask(coordinator.context, REPAIR_TASK)
    expect(coordinator.context.state.runs.get('home')?.approvedBy).toBe('repair in the spec')
    await fixture.until('done')
    expect(fixture.site.hosts.filter(({ facts }) => facts.k3s !== null).map(({ name }) => name)).toEqual([
      'node-1',
      'node-2',
      'node-3',
      'node-4',
      'node-5',
    ])
  })
})
