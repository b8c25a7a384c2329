// Runs `npm run test:online` on the lab's admin machine, which reaches only the lab's Internet.
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ADDON_CHARTS, NEWEST_KNOWN_K3S_MINOR } from '@drover/protocol'
import { resticReleaseFor } from '@drover/protocol/volumes'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { pinnedK3sReleases } from '../../scripts/online/check-pins.ts'
import { downloadRestic } from '../../scripts/online/download-restic.ts'
import { ONLINE_TEST_FILES } from '../../scripts/test/slow-parts.ts'
import { imagesInArchive } from './drover/image-archive.ts'
import {
  connectToLabInternet,
  type LabInternet,
  skipWithoutLabInternet,
  startLabInternet,
} from './drover/lab-internet.ts'
import {
  ADDON_HOSTS,
  publishEmptyAddons,
  publishEmptyChart,
  publishEmptyK3s,
} from './drover/mock-publishers.ts'
import { startRegistry } from './drover/mock-registry.ts'
import { publishFile, setChannel } from './drover/mock-releases.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SCRIPT = fileURLToPath(new URL('../../scripts/test-online.ts', import.meta.url))
const NEWEST = `${NEWEST_KNOWN_K3S_MINOR}.99+k3s1`
const RESTIC = (['amd64', 'arm64'] as const).map(resticReleaseFor)
const hasHelm = spawnSync('helm', ['version']).error === undefined
if (!hasHelm) process.stdout.write("test-online: skipped, because helm isn't installed\n")

/** The mock's k3s can't run a cluster, so this takes vitest's place. One file fails, and one is skipped. */
const VITEST = `#!/bin/sh
env >"$TMPDIR/vitest-env"
case $3 in
*/two-vms.*) echo 'FAILED two-vms > a test: it broke'; echo '1 passed, 1 failed, 0 skipped'; exit 1 ;;
*/segregated.*) echo '0 passed, 0 failed, 4 skipped' ;;
*) echo '3 passed, 0 failed, 1 skipped' ;;
esac
`

type Outcome = { readonly code: number; readonly stdout: string; readonly failed: readonly string[] }

describe.skipIf(skipOrFail() || skipWithoutLabInternet('test-online') || !hasHelm)(
  'test:online, against mock publishers',
  () => {
    let work: string
    let lab: Lab
    let internet: LabInternet

    const run = async (...args: readonly string[]): Promise<Outcome> => {
      const env = {
        PATH: `${work}/bin:${process.env['PATH'] ?? ''}`,
        HOME: work,
        TMPDIR: work,
        DROVER_SET_UP: 'no',
        NODE_EXTRA_CA_CERTS: internet.caFile,
        SSL_CERT_FILE: internet.caFile,
      }
      const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
      const argv = ['env', '-i', ...variables, process.execPath, SCRIPT, ...args]
      const { code, stdout, stderr } = await lab.admin.exec(argv, { timeoutMs: 900_000 })
      return { code, stdout: stdout + stderr, failed: stdout.match(/(?<=^FAILED ).*/gm) ?? [] }
    }

    const variable = (name: string): string =>
      new RegExp(`^${name}=(.*)`, 'm').exec(readFileSync(join(work, 'vitest-env'), 'utf8'))?.[1] ?? ''
    const filesIn = (name: string, pattern = '*'): readonly string[] =>
      globSync(pattern, { cwd: variable(name) }).toSorted()

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'drover-test-online-'))
      mkdirSync(join(work, 'bin'))
      writeFileSync(join(work, 'bin/vitest'), VITEST, { mode: 0o755 })
      lab = await openLab({ name: `test-online-${String(process.pid)}` })
      internet = await startLabInternet(lab, { folder: join(work, 'internet'), names: ADDON_HOSTS })
      await Promise.all([connectToLabInternet(internet), startRegistry(internet)])
      await publishEmptyAddons(internet)
      for (const version of [...pinnedK3sReleases(), NEWEST]) await publishEmptyK3s(internet, version)
      setChannel(internet, NEWEST_KNOWN_K3S_MINOR, NEWEST)
      setChannel(internet, 'stable', 'v1.99.0+k3s1')
      // No mock can have restic's pinned hash.
      for (const { url } of RESTIC) publishFile(internet, url, 'another file')
    })
    afterAll(async () => {
      await lab.close()
      rmSync(work, { recursive: true })
    })

    test('it reports each pin and test file, and fails for a wrong hash, a failed file and a skipped one', async () => {
      const { code, stdout, failed } = await run()
      expect(failed).toEqual([
        ...RESTIC.map(({ name, sha256 }): unknown =>
          expect.stringMatching(`^${name}: .* SHA-256 .*${sha256}`),
        ),
        expect.stringContaining('two-vms.slow.test.ts: two-vms: FAILED'),
        expect.stringContaining('segregated.slow.test.ts: every test was skipped'),
      ])
      expect(stdout).toContain(`ok     download of k3s ${NEWEST}: the binary and 8 images`)
      expect(stdout).toContain('ok     k3s channel stable: v1.99.0+k3s1, which is newer')
      expect(stdout).toContain(
        `ok     add-on traefik ${ADDON_CHARTS.traefik.version}: quay.io/lab/traefik:1.0`,
      )
      expect(stdout.match(/^ok .*: 3 passed, 1 skipped$/gm)).toHaveLength(ONLINE_TEST_FILES.length - 2)
      expect(code).toBe(1)
    })

    test('the tests get the downloads in the places where they look for them', async () => {
      expect(execFileSync(variable('K3S_BIN'), { encoding: 'utf8' })).toContain(NEWEST)
      expect(filesIn('K3S_IMAGES')).toEqual(
        ['busybox', 'coredns', 'kube-vip', 'local-path-provisioner', 'metrics-server', 'pause'].map(
          (name) => `${name}.tar`,
        ),
      )
      expect(filesIn('K3S_REGISTRY_IMAGES')).toEqual(
        expect.arrayContaining(['traefik.tar', 'klipper-lb.tar']),
      )
      const busybox = await imagesInArchive(join(variable('K3S_REGISTRY_IMAGES'), 'busybox.tar'))
      expect(busybox.map(({ name }) => name)).toContain('docker.io/library/busybox:lab')
      expect(filesIn('K3S_ADDONS', '*.tar')).toEqual(['klipper-helm.tar'])
      for (const [name, { chart }] of Object.entries(ADDON_CHARTS)) {
        expect(filesIn('K3S_ADDONS', `${name}/*.{tar,tgz}`)).toHaveLength(2)
        expect(filesIn('HELM_CHARTS', `${chart}/Chart.yaml`)).toHaveLength(1)
      }
    })

    test('a missing release, chart version or image tag is named, and without k3s no test runs', async () => {
      const missing = `${NEWEST_KNOWN_K3S_MINOR}.98+k3s1`
      setChannel(internet, NEWEST_KNOWN_K3S_MINOR, missing)
      await publishEmptyChart(internet, { ...ADDON_CHARTS.metallb, version: '0.0.1' })
      await publishEmptyChart(internet, ADDON_CHARTS.traefik, '2.0')
      const { code, stdout, failed } = await run()
      expect(failed.filter((line) => !line.startsWith('restic'))).toEqual([
        expect.stringMatching(/^k3s release v.*\.98\+k3s1: .* returned 404$/),
        expect.stringMatching(/^download of k3s .* returned 404$/),
        expect.stringMatching(/^add-on metallb .*not found/),
        expect.stringMatching(/^add-on traefik .*traefik:2\.0.*manifest unknown/),
      ])
      expect(stdout).toContain("No test has run, because k3s couldn't be downloaded.")
      expect(code).toBe(1)
    })

    test('an unknown option is refused', async () => {
      expect(await run('--pins')).toMatchObject({
        code: 2,
        stdout: expect.stringContaining('--pins-only') as string,
      })
    })

    test('a restic with the right hash is unpacked as a program', async () => {
      const packed = execFileSync('bzip2', { input: '#!/bin/sh\necho restic\n' })
      const server = createServer((_, response) => void response.end(packed)).listen(0, '127.0.0.1')
      onTestFinished(() => void server.close())
      await once(server, 'listening')
      const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/`
      const sha256 = createHash('sha256').update(packed).digest('hex')
      await downloadRestic({ name: 'restic', url, sha256 }, join(work, 'restic'))
      expect(execFileSync(join(work, 'restic'), { encoding: 'utf8' })).toBe('restic\n')
    })
  },
)
