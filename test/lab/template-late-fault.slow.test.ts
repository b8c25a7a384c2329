import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { deploymentOf } from './faults/application-faults.ts'
import { WEBHOOK } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'

const POLL = { timeout: 600_000, interval: 5000 }
const BOXES = ['box-1', 'box-2', 'box-3']

const templateOf = (script: string): string => {
  const till = deploymentOf(
    'till',
    {
      command: ['sh', '-c', `${script}; trap exit TERM; sleep 1d & wait`],
      volumeMounts: [{ name: 'state', mountPath: '/state' }],
    },
    { volumes: [{ name: 'state', hostPath: { path: '/srv' } }] },
  )
  return `template: shops
select: { role: shop }
k3s: { version: VERSION, origin: cache }
options: { disable: [traefik, metrics-server, servicelb, local-storage, coredns] }
offlineAlertAfter: 16h
addons: [{ name: till, manifest: ${JSON.stringify(JSON.stringify(till))} }]
`
}

describe.skipIf(skipOrFail() || process.env['K3S_IMAGES'] === undefined)(
  'a revision that breaks its application at the next boot',
  { timeout: 1_500_000 },
  () => {
    let site: Site
    let alerts = ''
    const output = async (line: string) => (await site.drover(line.split(' '))).stdout.replaceAll(/\s+/g, ' ')
    const apply = (script: string) =>
      site.must(
        ['apply', '-f', site.spec('shops', templateOf(script)), '--yes', '--wait', '--wave-wait', '0'],
        {
          timeoutMs: 900_000,
        },
      )
    const scriptOn = (name: string) =>
      site.lab.host(name).must("k3s kubectl get deploy/till -o 'jsonpath={..command}'")

    beforeAll(async () => {
      site = await openSite({
        name: 'late-fault',
        hosts: Object.fromEntries(BOXES.map((box) => [box, 'shop'])),
      })
      await site.must(['approve', 'host', '-l', 'role=shop', '--yes'])
      await apply('echo first')
      const webhook = site.lab.spawnAdmin([process.execPath, '-e', WEBHOOK])
      webhook.stdout?.on('data', (chunk: Buffer) => (alerts += chunk.toString()))
      await site.must(`notify add lab --format webhook --to http://${site.lab.admin.address}:9000`.split(' '))
    }, 1_200_000)
    afterAll(() => site.close())

    test("is named in an alert, and doesn't reach a third box", async () => {
      const late = site.lab.host('box-3')
      await late.powerCut()
      await expect.poll(() => output('describe template shops'), POLL).toMatch(/box-3 1 offline/)
      await apply('mkdir /state/lock || exit 7')
      await Promise.all(BOXES.slice(0, 2).map((name) => site.lab.host(name).reboot()))
      await expect.poll(() => alerts, POLL).toMatch(/till.*box-1/)
      await late.boot()
      await expect.poll(() => alerts, POLL).toContain('drover approve template shops')
      process.stdout.write(alerts)
      expect(await scriptOn('box-3')).toContain('echo first')
    })

    test('a corrected revision reaches all three', async () => {
      await apply('mkdir -p /state/lock')
      await expect.poll(() => output('describe template shops'), POLL).toMatch(/(?: 3 healthy current.*){3}/)
    })
  },
)
