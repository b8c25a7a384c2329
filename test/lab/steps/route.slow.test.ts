import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  ClusterNameSchema,
  K3S_LAYOUT,
  type K3sConfig,
  RequestIdSchema,
  FALLBACK_ROUTE,
  type StepParams,
} from '@drover/protocol'
import { generateToken, formatToken } from '@drover/protocol/node'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bundle } from '../../../scripts/bundle/bundle.ts'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import { prepareK3sBinary, type K3sBinary } from '../drover/k3s-binary.ts'
import type { Host } from '../host.ts'
import { openLab, type Lab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import {
  bundleStepRunner,
  executeOrder,
  testClusterClaim,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
  readOrderRecords,
  stepCommand,
} from './order-host.ts'

const CLUSTER = ClusterNameSchema.parse('home')
const REQUEST = RequestIdSchema.parse('req-aaaaaaaaaaaaaaaa')
const ROUTE_PARAMS: StepParams<'route.keep'> = { services: '10.43.0.0/16', iface: 'eth0' }
const PLACEHOLDER_ROUTE = `default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} proto static metric ${String(FALLBACK_ROUTE.metric)}`

/** Captures everything on a host that `route.keep` and its undo may change. */
const network = (host: Host): Promise<string> =>
  host.must(
    'ls /sys/class/net | sort; ip -4 route | sort; find /etc/systemd/system -newer /etc/machine-id -name "drover-route*" -print; systemctl list-units --all --no-legend --plain "drover-route*"',
  )

describe.skipIf(skipOrFail())('route.keep on a host without a default route', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-route-'))
  let k3s: K3sBinary
  let lab: Lab
  let one: StepTestHost
  let two: StepTestHost

  const defaults = async ({ host }: StepTestHost): Promise<string> =>
    (await host.must('ip -4 route show default')).trim()
  /** Returns the route that the kernel would choose, without sending a packet. */
  const routeTo = async ({ host }: StepTestHost, to: string): Promise<string> => {
    const result = await host.exec(['ip', '-4', 'route', 'get', to])
    return result.code === 0 ? result.stdout.replace(/ uid[\s\S]*/, '').trim() : result.stderr.trim()
  }
  const start = async (config: K3sConfig) => {
    const fullConfig = {
      'node-name': 'one',
      'token-file': K3S_LAYOUT.serverToken,
      'agent-token-file': K3S_LAYOUT.agentToken,
      disable: ['traefik', 'servicelb', 'metrics-server', 'local-storage', 'coredns'],
      'disable-helm-controller': true,
      ...config,
    }
    expect(
      await executeOrder(
        one,
        await writeSignedOrder(one, 'k3s.config', {
          params: { role: 'server', claim: testClusterClaim(one), config: fullConfig },
        }),
      ),
    ).toMatchObject({ type: 'DONE' })
    return executeOrder(
      one,
      await writeSignedOrder(one, 'k3s.start', {
        params: { role: 'server', cluster: CLUSTER, incarnation: 1, initialises: true, datastore: 'sqlite' },
      }),
    )
  }
  const explicit = (): K3sConfig => ({
    'node-ip': one.host.address,
    'advertise-address': one.host.address,
    'flannel-iface': 'eth0',
    'tls-san': [one.host.address],
  })

  beforeAll(async () => {
    k3s = await prepareK3sBinary(folder)
    process.stderr.write(`runs on ${k3s.description}\n`)
    const program = await bundleStepRunner()
    const as = { defaultRoute: false, node: true, k3sReal: k3s.isReal } as const
    lab = await openLab({
      name: `route-${String(process.pid)}`,
      hosts: [
        { name: 'one', ...as },
        { name: 'two', ...as },
      ],
    })
    const site = createClusterCredentials()
    one = await prepareStepTestHost(lab.host('one'), site, program)
    two = await prepareStepTestHost(lab.host('two'), site, program)
    await one.host.writeFile('/var/lib/drover/import/k3s', readFileSync(k3s.path))
    for (const name of ['agent', 'children'] as const) {
      const outFile = join(folder, `${name}.cjs`)
      await bundle({ program: name, outFile, version: '1.2.3' })
      await one.host.writeFile(`/opt/drover/${name}.cjs`, readFileSync(outFile))
    }
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  it("without a default route, Service IPs are unreachable and k3s can't start without explicit IPs", async () => {
    expect(await defaults(one)).toBe('')
    expect(await routeTo(one, '10.43.0.1')).toMatch(/Network is unreachable/)
    const sha256 = (await one.host.must('sha256sum /var/lib/drover/import/k3s')).slice(0, 64)
    const params: StepParams<'binary.install'> = {
      version: k3s.version,
      arch: 'amd64',
      sha256,
      origin: 'file',
      images: [],
    }
    expect(await executeOrder(one, await writeSignedOrder(one, 'binary.install', { params }))).toMatchObject({
      type: 'DONE',
    })
    expect(await start({})).toMatchObject({
      type: 'FAILED',
      code: 'k3s.start',
      message: expect.stringContaining('no default routes found') as string,
      undone: 'undone',
    })
  })

  it("route.keep adds a placeholder default route and makes Service IPs reachable from the node's IP", async () => {
    expect(
      await executeOrder(one, await writeSignedOrder(one, 'route.keep', { params: ROUTE_PARAMS })),
    ).toMatchObject({
      type: 'DONE',
      result: { route: 'ours' },
    })
    expect(await defaults(one)).toBe(PLACEHOLDER_ROUTE)
    expect(await routeTo(one, '10.43.0.1')).toBe(`10.43.0.1 dev eth0 src ${one.host.address}`)
    expect(await one.host.must(`ip -4 -o address show dev ${FALLBACK_ROUTE.link}`)).toContain(
      ` ${FALLBACK_ROUTE.address} `,
    )
    expect(await start(explicit())).toMatchObject({ type: 'DONE' })
    if (k3s.isReal)
      await until('an answer of the API under its service address', async () =>
        (await one.host.sh('curl -sk -m 3 https://10.43.0.1/version')).stdout === '' ? null : true,
      )
    const again = await executeOrder(one, await writeSignedOrder(one, 'route.keep', { params: ROUTE_PARAMS }))
    expect(again).toMatchObject({ type: 'DONE', result: { route: 'ours' } })
  })

  it('the placeholder route is restored at boot, before k3s starts and without the Drover agent', async () => {
    await one.host.reboot()
    await until('k3s', async () =>
      (await one.host.sh('systemctl -q is-active k3s')).code === 0 ? true : null,
    )
    expect(await defaults(one)).toBe(PLACEHOLDER_ROUTE)
    expect(await routeTo(one, '10.43.0.1')).toBe(`10.43.0.1 dev eth0 src ${one.host.address}`)
    const at = async (unit: string, property: string): Promise<number> =>
      Number(await one.host.must(`systemctl show -p ${property} --value ${unit}`))
    expect(await at('drover-route', 'ActiveEnterTimestampMonotonic')).toBeLessThan(
      await at('k3s', 'ExecMainStartTimestampMonotonic'),
    )
  })

  it('the Drover agent removes the placeholder route while a real default route exists, then restores it', async () => {
    await one.host.writeFile('/var/lib/drover/join-token', `${formatToken(generateToken('join'))}\n`, 0o600)
    await one.host.must(
      `systemd-run -q --unit=drover-agent --property=RuntimeDirectory=drover ${LAB_NODE_BINARY} --lite-mode /opt/drover/agent.cjs run`,
    )
    // 1024 is the metric that systemd-networkd gives a default route from DHCP.
    await one.host.must(`ip route add default via ${lab.gateway} metric 1024`)
    expect(await routeTo(one, '8.8.8.8')).toContain(`via ${lab.gateway} dev eth0`)
    await until('the made link to go', async () =>
      (await one.host.sh(`ip link show ${FALLBACK_ROUTE.link}`)).code === 0 ? null : true,
    )
    expect(await defaults(one)).toBe(`default via ${lab.gateway} dev eth0 metric 1024`)
    expect(await one.host.must('ip -4 route show 10.43.0.0/16')).toBe('')
    await one.host.must(`ip route delete default via ${lab.gateway}`)
    await until('the made route', async () => ((await defaults(one)) === PLACEHOLDER_ROUTE ? true : null))
    await until('the service route beside it', async () =>
      (await one.host.must('ip -4 route show 10.43.0.0/16')) === '' ? null : true,
    )
    await one.host.must('ip -4 route delete 10.43.0.0/16')
    await until('the service route', async () =>
      (await routeTo(one, '10.43.0.1')) === `10.43.0.1 dev eth0 src ${one.host.address}` ? true : null,
    )
    expect(await one.host.must('systemctl is-active k3s drover-agent')).toBe('active\nactive\n')
    await one.host.must('systemctl stop drover-agent')
  })

  it('route.keep changes nothing when the host has a real default route', async () => {
    await two.host.must(`ip route add default via ${lab.gateway}`)
    const before = await network(two.host)
    expect(
      await executeOrder(two, await writeSignedOrder(two, 'route.keep', { params: ROUTE_PARAMS })),
    ).toMatchObject({
      type: 'DONE',
      result: { route: 'real' },
    })
    expect(await network(two.host)).toBe(before)
    await two.host.must(`ip route delete default via ${lab.gateway}`)
  })

  it('route.keep survives a power cut, and its placeholder is skipped at boot if a real route exists', async () => {
    const id = await writeSignedOrder(two, 'route.keep', { params: ROUTE_PARAMS })
    await two.host.must(stepCommand(id).join(' '))
    await until(
      'the step to have begun',
      async () => ((await readOrderRecords(two, id)).some(({ type }) => type === 'APPLYING') ? true : null),
      { everyMs: 5 },
    )
    await two.host.powerCut()
    await two.host.boot()
    expect(await executeOrder(two, id)).toMatchObject({ type: 'DONE', result: { route: 'ours' } })
    expect(await defaults(two)).toBe(PLACEHOLDER_ROUTE)
    expect(await two.host.must('systemctl is-active drover-route; systemctl is-enabled drover-route')).toBe(
      'active\nenabled\n',
    )
    const network = await two.host.readFile('/etc/systemd/network/10-eth0.network')
    await two.host.writeFile(
      '/etc/systemd/network/10-eth0.network',
      network.replace('[Network]\n', `[Network]\nGateway=${lab.gateway}\n`),
    )
    await two.host.reboot()
    await until('systemd to have done all', async () =>
      /^(?:running|degraded)/.test((await two.host.sh('systemctl is-system-running || true')).stdout)
        ? true
        : null,
    )
    expect(await two.host.must('systemctl show -p ActiveState -p Result --value drover-route')).toContain(
      'inactive',
    )
    expect(await defaults(two)).toContain(`default via ${lab.gateway} dev eth0`)
    expect((await two.host.sh(`ip link show ${FALLBACK_ROUTE.link}`)).code).not.toBe(0)
  })

  it('k3s.uninstall removes the placeholder route and its unit', async () => {
    const end = await executeOrder(
      one,
      await writeSignedOrder(one, 'k3s.uninstall', {
        params: { role: 'server', cluster: CLUSTER, request: REQUEST },
      }),
    )
    expect(end).toMatchObject({ type: 'DONE' })
    expect(await defaults(one)).toBe('')
    expect(await network(one.host)).not.toContain('drover-route')
    expect(await routeTo(one, '10.43.0.1')).toMatch(/Network is unreachable/)
  })
})
