import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  DROVER_LAYOUT,
  PlanSchema,
  KUBELET_SYSCTLS,
  sysctlEntries,
  type SysctlValues,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/two-vps.yaml', import.meta.url))
/**
 * The hosts' initial sysctls, which differ from the values that the kubelet requires. The lab restores this
 * machine's own values afterwards.
 */
const INITIAL_SYSCTLS = {
  'vm.overcommit_memory': 0,
  'vm.panic_on_oom': 0,
  'kernel.panic': 7,
  'kernel.panic_on_oops': 0,
} as const
const pathOf = (name: string): string => `/proc/sys/${name.replaceAll('.', '/')}`

const NodesSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()) }),
      spec: z.object({
        taints: z
          .array(z.object({ key: z.string(), value: z.string().optional(), effect: z.string() }))
          .optional(),
      }),
    }),
  ),
})

/** Script that prints the subject alternative names of the API server's certificate at an address. */
const PRINT_SANS_SCRIPT =
  "const s=require('tls').connect({host:process.argv[1],port:6443,rejectUnauthorized:false},()=>{console.log(s.getPeerCertificate().subjectaltname);s.end()})"

describe.skipIf(skipOrFail())('the two-vps example', () => {
  let site: Site
  let master: Host
  let worker: Host
  let kubeconfig = ''
  /** The example spec, with the lab's admin machine as the admin address and allowed to use kubectl. */
  const text = readFileSync(example, 'utf8')
    .replace('v1.36.2+k3s1', 'VERSION')
    .replace('203.0.113.0/24', '10.0.0.2/32')
    .replace('# - { ports: [6443]', '- { ports: [6443]')
    // The add-ons' charts would need Internet access.
    .replace(/^addons:[^]*/m, '')

  const values = async (host: Host): Promise<SysctlValues> => {
    const names = sysctlEntries(KUBELET_SYSCTLS).map(([name]) => name)
    const read = (await host.must(`cat ${names.map(pathOf).join(' ')}`)).trim().split('\n')
    return Object.fromEntries(names.map((name, index) => [name, Number(read[index])]))
  }
  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const nodeOf = async (host: Host): Promise<z.infer<typeof NodesSchema>['items'][number] | undefined> =>
    NodesSchema.parse(JSON.parse(await kubectl('get', 'nodes', '-o', 'json'))).items.find(
      ({ metadata }) => metadata.name === host.name,
    )

  beforeAll(async () => {
    site = await openSite({ name: 'two-vps', hosts: { master: 'master', worker: 'worker' } })
    master = site.lab.host('master')
    worker = site.lab.host('worker')
    for (const [name, value] of sysctlEntries(INITIAL_SYSCTLS))
      await master.must(`echo ${String(value)} >${pathOf(name)}`)
  })
  afterAll(() => site.close())

  test('a plan is rejected if a sysctl.d file would override a required sysctl at the next boot', async () => {
    const file = site.spec('two-vps', text)
    const planned = (what: string, matches: (output: string) => boolean): Promise<string> =>
      until(
        what,
        async () => {
          const { stdout } = await site.drover(['plan', '-f', file])
          return matches(stdout) ? stdout : null
        },
        { everyMs: 2_000 },
      )
    await worker.writeFile('/etc/sysctl.d/99-mine.conf', 'kernel.panic = 60\n')
    const planOutput = await planned('the finding', (output) =>
      /ERROR +on worker, \/etc\/sysctl.d\/99-mine.conf sets kernel.panic = 60 at every boot/.test(output),
    )
    expect(planOutput).toContain('next: remove kernel.panic from /etc/sysctl.d/99-mine.conf on worker')
    expect((await site.drover(['apply', '-f', file, '--yes', '--wait'])).stderr).toContain(
      'the plan has errors; nothing was changed',
    )
    await worker.must('rm /etc/sysctl.d/99-mine.conf')
    const fixedPlan = await planned('a plan without it', (output) => !output.includes('99-mine.conf'))
    const id = /fc-[a-z2-7]{16}/.exec(fixedPlan)?.[0] ?? ''
    expect(await site.must(['describe', 'plan', id, '--steps'])).toContain(
      'master has vm.overcommit_memory = 0, kernel.panic = 7',
    )
    expect(await values(worker)).toEqual(INITIAL_SYSCTLS)
  })

  test('the cluster comes up, with sysctls set before k3s starts', async () => {
    const file = site.spec('two-vps', text)
    const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    const kinds = planned.phases.map((phase) =>
      phase.lines.map((line) => `${line.kind} ${line.host}`).toSorted(),
    )
    expect(kinds).toEqual([
      ['binary.install master', 'binary.install worker', 'firewall.stage worker'],
      ['k3s.config master', 'k3s.config worker', 'sysctl.set master', 'sysctl.set worker'],
      ['manifests.set master'],
      ['firewall.commit worker'],
      ['firewall.stage master'],
      ['firewall.commit master'],
      ['k3s.start master'],
      ['k3s.start worker', 'node.label master', 'schedule.set master'],
      ['node.label master'],
    ])
    await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 280_000 })
    kubeconfig = join(site.adminDir, 'two-vps.yaml.kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'two-vps']), { mode: 0o600 })
    if (site.k3s.isReal) await kubectl('create', 'service', 'loadbalancer', 'public', '--tcp=80:80')
    expect((await site.drover(['apply', '-f', file])).stdout).toContain('Nothing to do')
  })

  test('with protect-kernel-defaults, the kubelets run with the sysctls that they require', async () => {
    for (const host of [master, worker]) {
      expect(await values(host)).toEqual(KUBELET_SYSCTLS)
      expect(await host.readFile(DROVER_LAYOUT.sysctlFile)).toContain('\nkernel.panic = 10\n')
      expect(await host.readFile('/etc/rancher/k3s/config.yaml.d/50-drover.yaml')).toContain(
        'protect-kernel-defaults: true',
      )
      if (!site.k3s.isReal) continue
      const output = await kubectl('get', '--raw', `/api/v1/nodes/${host.name}/proxy/configz`)
      expect(JSON.parse(output)).toMatchObject({ kubeletconfig: { protectKernelDefaults: true } })
    }
  })

  test('each Node has its labels, and only the server is tainted', async () => {
    const control = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }
    const nodes = await until('the last taints of the start to go', async () => {
      const both = await Promise.all([nodeOf(master), nodeOf(worker)])
      const taints = both.flatMap((node) => node?.spec.taints ?? [])
      return taints.length === 1 ? both : null
    })
    expect(nodes).toMatchObject([
      {
        metadata: { labels: { 'node-role': 'master', 'node-role.kubernetes.io/control-plane': 'true' } },
        spec: { taints: [control] },
      },
      { metadata: { labels: { 'node-role': 'worker' } } },
    ])
  })

  test('the API certificate includes the `tls-san` address, and only root can read the kubeconfig', async () => {
    const output = await site.lab.admin.exec([process.execPath, '-e', PRINT_SANS_SCRIPT, master.address])
    expect(output.stdout).toContain('IP Address:198.51.100.11')
    expect(output.stdout).toContain(`IP Address:${master.address}`)
    expect(await master.must('stat -c "%a %U" /etc/rancher/k3s/k3s.yaml')).toBe('600 root\n')
  })

  test("Traefik and ServiceLB aren't installed when the spec disables them", async () => {
    const there = await Promise.all(
      ['deployments', 'daemonsets', 'jobs', 'pods'].map((kind) => kubectl('get', kind, '-A', '-o', 'name')),
    )
    expect(there.join('')).not.toMatch(/traefik|svclb/)
    if (!site.k3s.isReal) return
    expect(await master.must('ls /var/lib/rancher/k3s/server/manifests')).not.toMatch(/^traefik\.yaml$/m)
    // An empty status proves that ServiceLB is off: it would have given this Service, created in an earlier
    // test, an address within a second.
    expect(await kubectl('get', 'service', 'public', '-o', 'jsonpath={.status.loadBalancer}')).toBe('{}')
  })

  test("secrets are encrypted, and private addresses keep k3s's VXLAN", async () => {
    const drop = await master.readFile('/etc/rancher/k3s/config.yaml.d/50-drover.yaml')
    expect(drop).toContain('secrets-encryption: true')
    expect(drop).not.toContain('flannel-backend')
    if (!site.k3s.isReal) return
    expect(await master.must('k3s secrets-encrypt status')).toMatch(/Encryption Status: Enabled/)
    await kubectl('create', 'secret', 'generic', 'hidden', '--from-literal=word=rosebud-in-the-clear')
    await kubectl('create', 'configmap', 'shown', '--from-literal=word=magnolia-in-the-clear')
    const inDatastore = async (word: string): Promise<boolean> =>
      (await master.sh(`cat /var/lib/rancher/k3s/server/db/state.db* | grep -q ${word}`)).code === 0
    expect([await inDatastore('magnolia-in-the-clear'), await inDatastore('rosebud-in-the-clear')]).toEqual([
      true,
      false,
    ])
    for (const host of [master, worker])
      expect(await host.must('ip -d link show flannel.1')).toContain('vxlan')
  })

  test('deleting the cluster restores the original sysctls', async () => {
    await site.must(['delete', 'cluster', 'two-vps', '--confirm', 'two-vps', '--wait'], {
      timeoutMs: 280_000,
    })
    for (const host of [master, worker]) {
      expect(await values(host)).toEqual(INITIAL_SYSCTLS)
      expect(await host.sh(`ls ${DROVER_LAYOUT.sysctlFile} ${DROVER_LAYOUT.sysctlBefore}`)).toMatchObject({
        code: 2,
      })
    }
  })
})
