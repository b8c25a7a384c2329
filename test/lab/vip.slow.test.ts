import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VIP_SETTINGS } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { waitForVipHolder, vipHoldersOf, vipPackagesFor, VIP_PROVIDER } from './drover/vip.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const ADDRESS = '10.0.0.50'
const SERVERS = ['one', 'two', 'three'] as const
const specWith = (admin: string, vip = ''): string => `cluster: vip
k3s: { version: VERSION }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [four] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
firewall:
  admins: [${admin}]
  expose: [{ ports: [6443], to: admins }]
${vip}
`
const PROVIDERS = [...new Set(['keepalived', VIP_PROVIDER])]

describe.skipIf(skipOrFail()).each(PROVIDERS)(
  'three servers behind a virtual IP managed by %s',
  (provider) => {
    const isService = provider === 'keepalived'
    const vipSpec = isService ? `vip: { address: ${ADDRESS}, by: keepalived }` : `vip: ${ADDRESS}`
    let site: Site
    let kubeconfig = ''
    const host = (name: string): Host => site.lab.host(name)
    const specOf = (vip?: string): string => site.spec('vip', specWith(site.lab.admin.address, vip))
    const holders = async (): Promise<readonly string[]> =>
      (await vipHoldersOf(site, ADDRESS)).map(({ name }) => name)
    const holder = async (except = ''): Promise<string> =>
      (await waitForVipHolder(site, ADDRESS, except)).name
    const credential = (name: string): string => {
      const [, data = ''] =
        new RegExp(`client-${name}-data: (\\S+)`).exec(readFileSync(kubeconfig, 'utf8')) ?? []
      const file = join(site.adminDir, `client-${name}.pem`)
      writeFileSync(file, Buffer.from(data, 'base64'), { mode: 0o600 })
      return file
    }
    /** Creates a ConfigMap through the virtual IP, from outside the cluster. */
    const writes = async (name: string): Promise<boolean> => {
      const login = ['--cert', credential('certificate'), '--key', credential('key'), '--insecure']
      const body = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
      const url = `https://${ADDRESS}:6443/api/v1/namespaces/default/configmaps`
      const sent = ['--header', 'Content-Type: application/json', '--data', body, url]
      const done = await site.lab.admin.exec([
        'curl',
        '-sf',
        '-o',
        '/dev/null',
        '--max-time',
        '1',
        ...login,
        ...sent,
      ])
      return done.code === 0
    }

    beforeAll(async () => {
      const hosts = { one: 'server', two: 'server', three: 'server', four: 'worker' }
      site = await openSite({ name: 'vip', hosts, installed: vipPackagesFor(provider) })
    })
    afterAll(() => site.close())

    test.runIf(isService)(
      'the plan names a server that lacks keepalived and prints the install command',
      async () => {
        await host('two').must('mv /usr/sbin/keepalived /root')
        const plan = (): Promise<string> =>
          site.drover(['plan', '-f', specOf(vipSpec)]).then(({ stdout }) => stdout)
        const refused = await until('the plan to name it', async () => {
          const text = await plan()
          return text.includes('keepalived') && text.includes('sudo apt install') ? text : null
        })
        expect(refused.replaceAll(/\s+/g, ' ')).toContain('run this on two: sudo apt install keepalived')
        await host('two').must('mv /root/keepalived /usr/sbin')
        await until('the plan to be all right', async () =>
          (await plan()).includes('sudo apt install') ? null : true,
        )
      },
    )

    test('the API serves on the virtual IP, with a valid certificate, before the first agent joins', async () => {
      const file = specOf(vipSpec)
      await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 290_000 })
      kubeconfig = join(site.adminDir, 'kubeconfig')
      writeFileSync(kubeconfig, await site.must(['kubeconfig', 'vip']), { mode: 0o600 })
      expect(readFileSync(kubeconfig, 'utf8')).toContain(`server: https://${ADDRESS}:6443\n`)
      expect(await site.kubectl(kubeconfig, 'get', 'nodes')).toMatch(/^four +Ready/m)
      expect(await holders()).toHaveLength(1)
      const [first = ''] = await holders()
      await until('status to say who has it', async () =>
        (await site.must(['status', 'vip'])).includes(`${ADDRESS} is on ${first}`) ? true : null,
      )
      expect(await reachablePortsFrom(site.lab.admin, ADDRESS, [22, 6443, 10250])).toEqual([22, 6443])
      expect(await reachablePortsFrom(site.lab.stranger, ADDRESS, [22, 6443, 10250])).toEqual([])
      expect(await site.must(['apply', '-f', file])).toContain('Nothing to do')
    })

    test('the virtual IP fails over and writes continue when its holder loses power', async () => {
      const lost = await holder()
      await host(lost).powerCut()
      await until('a write through the address', async () => ((await writes('after-the-cut')) ? true : null))
      const other = await holder(lost)
      await host(lost).boot()
      const takesPart = isService
        ? `journalctl -b -u ${VIP_SETTINGS.unit} | grep -q 'Entering BACKUP'`
        : 'k3s kubectl get --raw /readyz'
      await until('it to take part again', async () =>
        (await host(lost).sh(takesPart)).code === 0 ? true : null,
      )
      expect(await holder()).toBe(other)
      // flannel skips a deprecated address when it chooses the end of its tunnel.
      expect(await host(other).must(`ip -4 -o address show to ${ADDRESS}/32`)).toContain('deprecated')
    })

    test('the virtual IP moves to a server with a working API when k3s is stopped on its holder', async () => {
      const stopped = await holder()
      await host(stopped).must('systemctl stop k3s')
      await holder(stopped)
      await until('a write through the address', async () => ((await writes('after-the-stop')) ? true : null))
      expect(await holders()).not.toContain(stopped)
      await host(stopped).must('systemctl start k3s')
    })

    test('removing the virtual IP from the spec removes its address, unit and config', async () => {
      await site.must(['apply', '-f', specOf(), '--yes', '--wait'], { timeoutMs: 290_000 })
      expect(await holders()).toEqual([])
      for (const name of SERVERS)
        expect(await host(name).sh(`ls ${VIP_SETTINGS.unitFile} ${VIP_SETTINGS.config}`)).toMatchObject({
          code: 2,
        })
    })
  },
)
