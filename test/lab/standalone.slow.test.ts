import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type DhcpRouter, hasDnsmasq, startDhcp } from './dhcp.ts'
import { kubectl } from './drover/pods.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG = { timeout: 900_000 }
const POLL = { timeout: 300_000, interval: 2000 }
/** It needs five seconds to stop, and writes to its host when it starts and has stopped. */
const SLOW_TO_STOP = JSON.stringify({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'db' },
  spec: {
    selector: { matchLabels: { app: 'db' } },
    template: {
      metadata: { labels: { app: 'db' } },
      spec: {
        volumes: [{ name: 'data', hostPath: { path: '/srv' } }],
        containers: [
          {
            name: 'db',
            image: 'docker.io/library/busybox:lab',
            imagePullPolicy: 'Never',
            command: [
              'sh',
              '-c',
              'trap "sleep 5; echo stopped >>/srv/log; exit" TERM; echo started >>/srv/log; sleep 9999 & wait',
            ],
            lifecycle: { preStop: { exec: { command: ['sh', '-c', 'echo hook >>/srv/log'] } } },
            volumeMounts: [{ name: 'data', mountPath: '/srv' }],
          },
        ],
      },
    },
  },
})

describe.skipIf(skipOrFail() || !hasDnsmasq())('drover up on a single host with a lease', () => {
  let tour: QuickStart
  let router: DhcpRouter
  const one = () => tour.lab.host('one')
  const log = () =>
    one()
      .readFile('/srv/log')
      .catch(() => '')
  const addressOfNode = () =>
    kubectl(one(), ['get', 'node', 'one', '-o', 'jsonpath={.status.addresses[0].address}']).catch(() => '')

  beforeAll(async () => {
    tour = await openQuickStart({ name: 'standalone', hosts: [{ name: 'one' }, { name: 'two' }] })
    router = await startDhcp(tour.lab)
    await tour.type(tour.blocks.install)
    await tour.type(`${tour.blocks.up.replace(' root@10.0.0.12', '')} --yes`)
  }, LONG.timeout)
  afterAll(() => tour.close())

  test('its Node has the fixed address, and the real default route comes first', async () => {
    expect(await addressOfNode()).toBe('203.0.113.254')
    expect(await one().must('ip route get 198.51.100.9')).toContain('dev eth0')
    expect(await one().must('cat /etc/systemd/logind.conf.d/zz-drover.conf')).toContain(
      'InhibitDelayMaxSec=60',
    )
  })

  test(
    'on a real k3s, a plain poweroff runs the hook of a pod, and waits for it to stop',
    LONG,
    async ({ skip }) => {
      skip(!tour.k3s.isReal)
      await kubectl(one(), ['apply', '-f', '-'], SLOW_TO_STOP)
      await expect.poll(log, POLL).toBe('started\n')
      await one().shutdown()
      expect(await log()).toBe('started\nhook\nstopped\n')
      await one().boot()
    },
  )

  test('it starts k3s and its pods without a lease or the coordinator', LONG, async () => {
    await one().must('systemctl disable drover-coordinator; rm -f /srv/log; touch /etc/lab-boots-offline')
    await one().powerCut()
    await router.stop()
    await one().boot()
    await expect
      .poll(async () => (await one().sh('systemctl is-active k3s')).stdout.trim(), POLL)
      .toBe('active')
    await expect.poll(log, POLL).toBe(tour.k3s.isReal ? 'started\n' : '')
    expect(await one().must('ip -4 -o address show dev eth0')).not.toContain('10.0.0.')
  })

  test('a second host joins it at its own address', LONG, async () => {
    await router.assign({})
    await one().must('networkctl reconfigure eth0; systemctl enable --now drover-coordinator')
    await expect.poll(() => tour.type('drover status || true'), POLL).toMatch(/connected +active +ready/)
    expect(await tour.type(`${tour.blocks.up} --yes`)).toContain('2/2 nodes Ready')
    await expect.poll(addressOfNode, POLL).toBe('10.0.0.11')
  })
})
