import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { readConditions, waitUntilHealthy } from './drover/health.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { openSite, type Site } from './drover/site.ts'
import { applyObjects, filesWorkload } from './drover/volume-lab.ts'
import { APPLICATION_FAULTS, deploymentOf } from './faults/application-faults.ts'
import { runFaultAction } from './faults/fault.ts'
import { WEBHOOK } from './guest/quick-start-tests.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const DISABLED = ['klipper-helm', 'klipper-lb', 'metrics-server', 'traefik']
const LONG = { timeoutMs: 900_000 }
const SEVEN_MINUTES = { timeout: 420_000, interval: 5000 }

const specOf = (version: string): string => `cluster: home
k3s: { version: ${version}, origin: cache }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [traefik, metrics-server, servicelb] }
shutdownGraceSeconds: 20
volumeBackups: { claims: [{ name: files, mode: stop }] }
`

describe.skipIf(skipOrFail() || skipWithoutApplications('application-health', DISABLED))(
  'the health of applications',
  { timeout: 1_500_000 },
  () => {
    let site: Site
    let one: Host
    let received = ''
    const drover = (line: string) => site.must(line.split(' '), LONG)
    const output = async (line: string) => (await site.drover(line.split(' '))).stdout
    const apply = (version: string, flags = '') =>
      drover(`apply -f ${site.spec('home', specOf(version))} --yes --wait${flags}`)
    const alerts = () =>
      received
        .split('\n')
        .filter((line) => line.includes('"begun"'))
        .map((line) => (JSON.parse(line) as { sentence: string }).sentence)

    beforeAll(async () => {
      site = await openSite({ name: 'app-health', hosts: { one: 'server', two: 'worker' } })
      one = site.lab.host('one')
      for (const host of site.lab.hosts()) {
        await host.writeFile('/etc/resolv.conf', `nameserver ${site.lab.gateway}\n`)
        await host.must('mkdir -p /var/log/journal; journalctl --flush')
      }
      await drover(`artifacts import ${findRestic() ?? ''} --kind restic --arch amd64`)
      await apply('VERSION')
      await waitUntilHealthy(site)
      const webhook = site.lab.spawnAdmin([process.execPath, '-e', WEBHOOK])
      webhook.stdout?.on('data', (chunk: Buffer) => (received += chunk.toString()))
      await drover(`notify add lab --format webhook --to http://${site.lab.admin.address}:9000`)
    }, 900_000)
    afterAll(() => site.close())

    test('nine faults at once get their causes and one alert each, and each printed command works', async () => {
      for (const fault of APPLICATION_FAULTS)
        await runFaultAction(site, { ...fault, host: 'one' }, fault.inject)
      const missing = () => APPLICATION_FAULTS.filter(({ cause }) => !alerts().some((one) => cause.test(one)))
      await expect.poll(() => missing().map(({ name }) => name), SEVEN_MINUTES).toEqual([])
      expect(alerts()).toHaveLength(APPLICATION_FAULTS.length)
      for (const sentence of alerts())
        await one.must(`k3s ${/kubectl .*(?=\.$)/.exec(sentence)?.[0] ?? 'none'}`)
      expect((await site.drover(['status', 'home', '--check'])).code).not.toBe(0)
      process.stdout.write(`${await output('status home')}${await output('get workloads')}`)
      expect(await output('get workloads')).toMatch(/^KIND.*\n(?:.* [A-Z]\w+\n){9}.*coredns +2\/2 ready +-\n/)
    })

    test('a label or a scale to zero exempts a workload, and the others recover', async () => {
      await one.must(`k3s kubectl -n crashes label deploy/web drover.io/ignore-health=true
      k3s kubectl -n image-missing scale deploy/web --replicas 0`)
      for (const fault of APPLICATION_FAULTS.slice(2))
        await runFaultAction(site, { ...fault, host: 'one' }, fault.manual ?? '')
      await waitUntilHealthy(site)
      expect(await output('get workloads')).toMatch(/crashes\/web .* exempt/)
      await one.must(
        'k3s kubectl delete namespace crashes image-missing out-of-memory too-large volume-missing flapping operator stuck-run',
      )
    })

    test('20 deployments, a slow starter, a stop backup, an upgrade and a rolling reboot raise no alert', async () => {
      received = ''
      await applyObjects(one, filesWorkload('default', 'files', 'two'))
      const readinessProbe = { exec: { command: ['true'] }, initialDelaySeconds: 4 }
      const slow = { readinessProbe: { ...readinessProbe, initialDelaySeconds: 400 } }
      await applyObjects(one, [deploymentOf('slow', slow)])
      for (let release = 0; release < 20; release += 1) {
        const env = [{ name: 'RELEASE', value: String(release) }]
        await applyObjects(one, [deploymentOf('web', { env, readinessProbe })])
        await one.must('k3s kubectl rollout status deploy/web', LONG)
      }
      await one.must('k3s kubectl rollout status deploy/slow && k3s kubectl delete deploy/slow', LONG)
      await drover('volume backup home')
      const next = await nextK3sBinary(site.adminDir, site.k3s)
      await drover(`artifacts import ${next.path} --version ${next.version}`)
      await apply(next.version)
      await drover('reboot home --yes --wait')
      await waitUntilHealthy(site)
      expect(alerts()).toEqual([])
    })

    test("a dead host's workload stays under its alert, and its event says what its journal showed", async () => {
      const two = site.lab.host('two')
      await applyObjects(one, filesWorkload('default', 'files', 'two'))
      await one.must('k3s kubectl rollout status deploy/files', LONG)
      received = ''
      await two.must(
        "echo 'I/O error, dev sda, sector 2048' | systemd-cat -t kernel -p err; journalctl --sync",
      )
      await two.powerCut()
      const workloads = async () =>
        (await readConditions(site)).conditions.find(({ type }) => type === 'WorkloadsAvailable')
      await expect.poll(workloads, { ...SEVEN_MINUTES, timeout: 540_000 }).toMatchObject({ status: 'False' })
      expect([(await workloads())?.causedBy, alerts()]).toEqual([
        'HostUnreachable',
        [expect.stringContaining('two')],
      ])
      await two.boot()
      await expect
        .poll(() => output('get events home'), SEVEN_MINUTES)
        .toMatch(/two is back after an unclean stop .*I\/O errors \(I\/O error, dev sda/)
      expect(await drover('logs two --kernel --previous')).toContain('sector 2048')
      await waitUntilHealthy(site)
    })
  },
)
