import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseK3sVersion } from '@drover/protocol'
import { checkSpecOffline } from '@drover/protocol/spec'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { kubectl, POD_PORT, startTestPod } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const LONG_TIMEOUT = { timeoutMs: 900_000 }

const minorIn = (variable: string): number => {
  const path = process.env[variable] ?? ''
  const output = path === '' ? '' : spawnSync(path, ['--version'], { encoding: 'utf8' }).stdout
  return Number(/ version v1\.(\d+)\./.exec(output)?.[1])
}

const FROM = minorIn('K3S_BIN')
const TO = minorIn('K3S_NEXT_BIN')

const skipWithout = (has: boolean, what: string): boolean => {
  if (!has) process.stdout.write(`upgrade-minor: skipped some tests, because they need ${what}\n`)
  return !has
}

const lacksBinaries = skipWithout(TO === FROM + 1, 'K3S_NEXT_BIN to be one minor version after K3S_BIN')
/** What a version removes is particular to it. */
const lacksRemovals = lacksBinaries || skipWithout(TO === 36, 'K3S_NEXT_BIN to be v1.36')
const lacksHelm = lacksRemovals || skipWithout(spawnSync('helm', ['version']).status === 0, 'helm')

const UNTIL_V1_37 = ['runtime-config=networking.k8s.io/v1beta1=true']
const UNTIL_V1_36 = [
  'feature-gates=MemoryManager=true,GenericWorkload=true',
  'runtime-config=scheduling.k8s.io/v1alpha1=true,networking.k8s.io/v1beta1=true',
]
const [OLD_ARGS, NEW_ARGS] = lacksRemovals ? [[], []] : [UNTIL_V1_36, UNTIL_V1_37]

const specOf = (version: string, args: readonly string[]): string => `cluster: minor
k3s: { version: ${version} }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
serverOptions: { kube-apiserver-arg: ${JSON.stringify(args)} }
`

const WORKLOAD = `apiVersion: scheduling.k8s.io/v1alpha1
kind: Workload
metadata:
  name: {{ .Release.Name }}-gang
spec:
  podGroups: [{ name: workers, policy: { basic: {} } }]
`

/** Returns Drover's errors and warnings about gates on a version, by the names that they contain. */
const objectionsTo = (gates: ReadonlyMap<string, boolean>, version: string): readonly string[] =>
  [...gates].flatMap(([name, isOn]) => {
    const { errors, remarks } = checkSpecOffline(specOf(version, [`feature-gates=${name}=${String(isOn)}`]))
    if (errors.length > 0) return `refused ${name}`
    return remarks.some(({ message }) => message.includes(name)) ? `warned ${name}` : []
  })

describe.skipIf(lacksBinaries || skipOrFail())('upgrading k3s by one minor version', () => {
  let site: Site
  let next: K3sBinary
  let podIp: string
  let oldGates: ReadonlyMap<string, boolean>
  beforeAll(async () => {
    site = await openSite({ name: 'minor', hosts: { one: 'server', two: 'worker' } })
    next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', next.path, '--version', next.version])
  }, LONG_TIMEOUT.timeoutMs)
  afterAll(() => site.close())

  const onServer = (...args: readonly string[]): Promise<string> => kubectl(site.lab.host('one'), args)
  const specFile = ({ version }: K3sBinary, args: readonly string[]): string =>
    site.spec('minor', specOf(`${version}, origin: cache`, args))
  const waitForAnswer = (): Promise<true> =>
    until('the application to answer from the other host', async () => {
      const url = `http://${podIp}:${String(POD_PORT)}/etc/hostname`
      const { stdout } = await site.lab.host('one').exec(['curl', '-sf', '-m', '5', url])
      return stdout.trim() === 'web-two' ? true : null
    })
  const readGates = async (): Promise<ReadonlyMap<string, boolean>> => {
    const lines = await site.lab
      .host('one')
      .must('k3s kubectl get --raw /metrics | grep ^kubernetes_feature_enabled')
    return new Map(
      [...lines.matchAll(/name="(\w+)".* (\d)$/gm)].map(([, name = '', on]) => [name, on === '1']),
    )
  }

  test('the old version runs an application, and Drover accepts each of its feature gates', async () => {
    const { lab, k3s } = site
    await site.must(['apply', '-f', specFile(k3s, OLD_ARGS), '--yes', '--wait'], LONG_TIMEOUT)
    const pod = { on: lab.host('two'), server: lab.host('one'), isReal: true, index: 1, hostPorts: [] }
    podIp = (await startTestPod(pod)).ip
    await waitForAnswer()
    oldGates = await readGates()
    expect(oldGates.size).toBeGreaterThan(100)
    expect(objectionsTo(oldGates, k3s.version)).toEqual([])
  })

  test.skipIf(lacksRemovals)('the upgrade is refused with a gate and an API that it removes', async () => {
    const { code, stdout, stderr } = await site.drover(['apply', '-f', specFile(next, OLD_ARGS), '--yes'])
    expect(stdout + stderr).toContain('Kubernetes v1.36 removed the feature gate MemoryManager')
    expect(stdout + stderr).toContain('Kubernetes v1.36 removed the API version scheduling.k8s.io/v1alpha1')
    expect(code).toBe(3)
  })

  test.skipIf(lacksHelm)('the plan names a Helm release with an object of a removed API', async () => {
    const chart = join(site.adminDir, 'chart')
    const kubeconfig = join(site.adminDir, 'admin.yaml')
    mkdirSync(join(chart, 'templates'), { recursive: true })
    writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: batch\nversion: 1.0.0\n')
    writeFileSync(join(chart, 'templates/workload.yaml'), WORKLOAD)
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'minor']), { mode: 0o600 })
    const installed = await site.lab.admin.exec([
      'helm',
      'install',
      'batch',
      chart,
      '--kubeconfig',
      kubeconfig,
    ])
    expect(installed).toMatchObject({ code: 0 })
    const plan = await site.must(['plan', '-f', specFile(next, NEW_ARGS)])
    expect(plan).toContain('Helm release default/batch has Workload batch-gang in scheduling.k8s.io/v1alpha1')
    expect(plan).not.toContain('be checked')
  })

  test('the upgrade runs, the application answers, and exactly the lost gates are refused', async () => {
    await site.must(['apply', '-f', specFile(next, NEW_ARGS), '--yes', '--wait'], LONG_TIMEOUT)
    const versions = await onServer(
      'get',
      'nodes',
      '-o',
      'jsonpath={.items[*].status.nodeInfo.kubeletVersion}',
    )
    expect(versions).toBe(`${next.version} ${next.version}`)
    await waitForAnswer()
    const gates = await readGates()
    expect(objectionsTo(gates, next.version)).toEqual([])
    const lost = new Map([...oldGates].filter(([name]) => !gates.has(name)))
    expect(objectionsTo(lost, next.version)).toEqual([...lost.keys()].map((name) => `refused ${name}`))
  })

  test.skipIf(lacksRemovals)('the plan for the version after that names a deprecated request', async () => {
    await onServer('get', '--raw', '/apis/networking.k8s.io/v1beta1/ipaddresses')
    const release = `v1.${String(parseK3sVersion(next.version)[1] + 1)}.0+k3s1`
    const hashes = `{ amd64: ${'a'.repeat(64)}, arm64: ${'a'.repeat(64)} }`
    const file = site.spec('later', specOf(`${release}, origin: file, sha256: ${hashes}`, NEW_ARGS))
    const { stdout } = await site.drover(['plan', '-f', file])
    expect(stdout).toContain('on one, a client has requested ipaddresses in networking.k8s.io/v1beta1')
    expect(stdout).not.toContain('requested endpoints')
  })
})
