import { type ChildProcess, execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ClusterResponse, ClusterResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { makeCertificate } from '../../packages/coordinator/src/system/tls-certificate.ts'
import { addonFiles } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const CHART = fileURLToPath(new URL('../fixtures/charts/hello', import.meta.url))
const REPOSITORY = fileURLToPath(new URL('drover/chart-repository.ts', import.meta.url))
const LIMIT = { timeoutMs: 900_000 }
/** The exit code for a run that needs attention. */
const STOPPED = 3
const PASSWORD = 'a "quoted": password'

const [JOB_IMAGE = ''] = addonFiles('', '.tar')
const canRun = JOB_IMAGE !== '' && spawnSync('helm', ['version']).error === undefined
if (!canRun)
  process.stdout.write(
    "charts: skipped, because it needs helm, K3S_BIN and the Helm job's image in K3S_ADDONS\n",
  )

const fixture = {} as { site: Site; repository?: ChildProcess }

const folder = (): string => join(fixture.site.adminDir, 'charts')
const get = (...args: readonly string[]): Promise<string> =>
  kubectl(fixture.site.lab.host('one'), ['get', ...args])

const startRepository = async (): Promise<void> => {
  const argv = [process.execPath, REPOSITORY, folder(), '8443', `me:${PASSWORD}`]
  fixture.repository = fixture.site.lab.stranger.spawn(argv, { stdio: ['ignore', 'pipe', 'inherit'] })
  if (fixture.repository.stdout !== null) await once(fixture.repository.stdout, 'data')
}

const publishCharts = async (): Promise<void> => {
  mkdirSync(folder())
  const { keyPem, certificatePem } = await makeCertificate({ names: [fixture.site.lab.stranger.address] })
  writeFileSync(join(folder(), 'tls.key'), keyPem, { mode: 0o600 })
  writeFileSync(join(folder(), 'tls.crt'), certificatePem)
  for (const version of ['1.0.0', '2.0.0'])
    execFileSync('helm', ['package', CHART, '--version', version, '-d', folder()])
  execFileSync('helm', ['repo', 'index', folder()])
}

const specWith = (fields: string | null): string => {
  const image = {
    name: basename(JOB_IMAGE),
    sha256: createHash('sha256').update(readFileSync(JOB_IMAGE)).digest('hex'),
  }
  const addons = `addons:
  - name: hello
    repository: https://${fixture.site.lab.stranger.address}:8443
    chart: hello
    auth: { username: me, password: '\${secret:charts}' }
    ca: charts/tls.crt
${fields?.replaceAll(/^/gm, '    ') ?? ''}
`
  return fixture.site.spec(
    'home',
    `cluster: home
k3s: { version: VERSION, origin: cache, images: { amd64: [${JSON.stringify(image)}] } }
servers: { names: [one] }
snapshots: false
options: { disable: [traefik, servicelb, metrics-server, local-storage, coredns] }
${fields === null ? '' : addons}`,
  )
}

/** Runs the CLI, and returns its exit code and its output on one line. */
const drover = async (...args: readonly string[]): Promise<{ code: number | null; text: string }> => {
  const { code, stdout, stderr } = await fixture.site.drover(args, LIMIT)
  return { code, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') }
}

const apply = (fields: string | null): ReturnType<typeof drover> =>
  drover('apply', '-f', specWith(fields), '--yes', '--wait')
const cluster = async (): Promise<ClusterResponse> =>
  ClusterResponseSchema.parse(
    JSON.parse(await fixture.site.must(['describe', 'cluster', 'home', '-o', 'json'])),
  )
const given = async (): Promise<unknown> =>
  JSON.parse(await get('configmap', 'hello', '-n', 'hello', '-o', 'jsonpath={.data.given}'))
const outcome = (code: number, text: RegExp): object => ({
  code,
  text: expect.stringMatching(text) as string,
})

describe.skipIf(skipOrFail() || !canRun)('a chart from a private repository', () => {
  beforeAll(async () => {
    fixture.site = await openSite({ name: 'charts', hosts: { one: 'server' } })
    await fixture.site.must([
      'artifacts',
      'import',
      JOB_IMAGE,
      '--kind',
      'images',
      '--version',
      fixture.site.k3s.version,
    ])
    await publishCharts()
    await fixture.site.must(['secret', 'set', 'charts', '--cluster', 'home'], { stdin: PASSWORD })
  })
  afterAll(async () => {
    fixture.repository?.kill()
    await fixture.site.close()
  })

  test("a repository that is down stops the run with Helm's error, and a retry installs the chart", async () => {
    expect(await apply('version: 1.0.0')).toEqual(
      outcome(STOPPED, /add-on hello has failed: Helm: .*connection refused/),
    )
    await startRepository()
    expect(await drover('retry', (await cluster()).run ?? '', '--wait')).toMatchObject({ code: 0 })
    expect((await cluster()).addons).toMatchObject([{ name: 'hello', version: '1.0.0', ready: true }])
  })

  const WORKING = 'version: 1.0.0\nvalues: values.yaml'

  test("values from a file arrive as typed, and another's broken pod in the namespace doesn't matter", async () => {
    await kubectl(fixture.site.lab.host('one'), [
      'run',
      'other',
      '-n',
      'hello',
      '--image=none',
      '--image-pull-policy=Never',
    ])
    writeFileSync(
      join(fixture.site.adminDir, 'values.yaml'),
      'namespace: default\ngiven: [off, "off", "1_000", 0644]\n',
    )
    expect(await apply(WORKING)).toMatchObject({ code: 0 })
    expect(await given()).toEqual([false, 'off', '1_000', 420])
    expect(await get('deployment', 'hello', '-o', 'jsonpath={.status.availableReplicas}')).toBe('1')
    expect(await drover('plan', '-f', specWith(`${WORKING}\nnamespace: other`))).toEqual(
      outcome(3, /Helm can't move it to other/),
    )
  })

  test("a version that doesn't become ready is named with the cause, and rolled back", async () => {
    const { code, text } = await apply('version: 2.0.0\nvalues: values.yaml\ntimeout: 2m')
    expect(text).toContain('add-on hello changes from version 1.0.0 to 2.0.0')
    expect({ code, text }).toEqual(
      outcome(STOPPED, /add-on hello was rolled back and works as before.*ErrImageNeverPull/),
    )
    expect(await get('deployment', 'hello', '-o', 'jsonpath={..image}')).toBe('docker.io/library/busybox:lab')
    expect((await cluster()).addons).toMatchObject([{ version: '1.0.0', rolledBack: true }])
    await drover('status')
  })

  test('an upgrade that fails in Helm stays without rollback, and a corrected spec repairs it', async () => {
    const broken = 'version: 1.0.0\nrollback: false\nvalues: { failingHook: true }'
    expect(await apply(broken)).toEqual(
      outcome(STOPPED, /add-on hello has failed: Helm: .*post-upgrade hooks failed/),
    )
    expect(await apply('version: 1.0.0\nvalues: { given: repaired }')).toMatchObject({ code: 0 })
    expect(await given()).toBe('repaired')
  })

  test('removal says what stays, and deletes the rest', async () => {
    expect(await apply(null)).toEqual(outcome(0, /Namespace hello, the claims of StatefulSets/))
    expect(await get('deployments,helmcharts', '-A', '-o', 'name')).toBe('')
    await until('the login to be deleted', async () =>
      (await get('secrets', '-A', '-o', 'name')).includes('hello') ? null : true,
    )
    expect(await fixture.site.lab.host('one').must('find /var/lib/rancher/k3s/server -name "*hello*"')).toBe(
      '',
    )
  })
})
