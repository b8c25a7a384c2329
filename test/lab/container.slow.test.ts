import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nativeArch } from '../../scripts/package/arches.ts'
import { imageNameOf, writeComposeFile, writeOciImage } from '../../scripts/release/oci-image.ts'
import { stdoutOrThrow } from './command.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const DATA = '/var/lib/drover-coordinator'

// A lab host can't raise its limits or stack overlays, and crun refuses hybrid cgroups.
const PODMAN_SETTINGS = {
  '/etc/containers/containers.conf': `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
`,
  '/etc/containers/storage.conf': `[storage]
driver = "vfs"
graphroot = "/var/lib/containers/storage"
runroot = "/run/containers/storage"
`,
}

describe.skipIf(skipOrFail())("the coordinator's image, under podman-compose", () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-container-'))
  const key = join(work, 'recovery-key.txt')
  let lab: Lab
  let box: Host
  let release = ''
  let image = ''

  const drover = async (args: readonly string[], stdin = ''): Promise<string> => {
    const argv = [join(release, 'drover'), ...args]
    return stdoutOrThrow(
      argv,
      await lab.admin.exec(argv, { stdin, env: { DROVER_PROFILE: join(work, 'profile') } }),
    )
  }
  const composeUp = async (): Promise<void> => {
    // podman-compose exits with 0 even if the container doesn't start.
    const output = await box.must('podman-compose up -d 2>&1')
    expect(output).not.toMatch(/exit code: [^0]/)
    await until(
      'the container to be healthy',
      async () => (await box.sh('podman healthcheck run drover-coordinator')).code === 0 || null,
      {
        saw: () =>
          box.must('podman logs drover-coordinator 2>&1; podman inspect drover-coordinator | grep Output'),
      },
    )
  }
  const untilOnline = () =>
    until(
      'node-1 to be online',
      async () => {
        const { online } = JSON.parse(await drover(['describe', 'host', 'node-1', '-o', 'json'])) as {
          online: boolean
        }
        return online || null
      },
      { limitMs: 120_000 },
    )
  const runAlone = (options: string, command = '') =>
    box.sh(`podman run --rm -i --network none --read-only --cap-drop all ${options} ${image} ${command}`)

  beforeAll(async () => {
    release = await ensureSharedReleaseBuild(join(work, 'out'))
    const version = readFileSync(join(release, 'VERSION'), 'utf8').trim()
    const options = { places: { root, cache: join(root, 'node_modules/.cache/drover-package') }, version }
    const archive = await writeOciImage({
      ...options,
      arch: nativeArch(),
      folder: release,
      out: work,
      fast: true,
    })
    image = imageNameOf(version)
    lab = await openLab({
      name: `container-${String(process.pid)}`,
      hosts: [
        { name: 'box', installed: ['podman', 'runc', 'netavark', 'podman-compose'] },
        { name: 'node-1' },
      ],
    })
    box = lab.host('box')
    for (const [path, text] of Object.entries(PODMAN_SETTINGS)) await box.writeFile(path, text)
    writeComposeFile({ ...options, out: join(box.root, 'root') })
    copyFileSync(archive, join(box.root, 'root/image.tar'))
    await box.must('podman load -i image.tar')
  }, 1_200_000)
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test("read in Docker's format, the archive is the same image, with its health check", async () => {
    const id = await box.must(`podman inspect -f '{{.Id}}' ${image}`)
    const podman = 'podman --root /srv/second-store --runroot /run/second-store'
    await box.must(`${podman} pull docker-archive:image.tar`)
    const found = await box.must(`${podman} inspect ${image}`)
    expect(found).toContain(id.trim())
    expect(found).toMatch(/"drover-coordinator",\s+"health"/)
  })

  test('a first start without an address, or on a folder of another user, says what to do', async () => {
    expect((await runAlone('')).stderr).toContain('the first start needs DROVER_ADVERTISE')
    await box.must('mkdir /srv/data')
    expect((await runAlone(`-v /srv/data:${DATA}`)).stderr).toContain('sudo chown -R 65532 FOLDER')
  })

  test("the compose file starts a coordinator, and the commands in its log lead to a host's enrolment", async () => {
    await box.must(`echo DROVER_ADVERTISE=https://${box.address}:8443 >.env`)
    await composeUp()
    const [, recover] =
      /docker compose (exec .*) \| drover login/.exec(
        await box.must('podman logs drover-coordinator 2>&1'),
      ) ?? []
    await drover(['login'], await box.must(`podman-compose ${String(recover)}`))
    await drover(['backup', 'key', 'create', '--recovery-key-file', key])
    for (const host of [box, lab.host('node-1')])
      await host.must(await drover(['join-command', '--quiet']), { timeoutMs: 300_000 })
    await untilOnline()
    expect(await box.must('podman logs drover-coordinator 2>&1')).not.toMatch(
      /drv[jpsb]1_|AGE-SECRET|PRIVATE KEY/,
    )
  })

  test("the container's own machine, enrolled as a host, doesn't count as a place for backup copies", async () => {
    const holders = await until(
      'a host to store a copy',
      async () => {
        const table = await drover(['backup', 'hosts'])
        return /^node-1 +\(coordinator\) +[1-9]/m.test(table) ? table : null
      },
      { limitMs: 180_000, saw: () => drover(['backup', 'hosts']) },
    )
    expect(holders).not.toMatch(/^box /m)
  })

  test('the coordinator runs without root, capabilities or a writable root filesystem', async () => {
    const pid = (await box.must("podman inspect -f '{{.State.Pid}}' drover-coordinator")).trim()
    const status = await box.must(`cat /proc/${pid}/status`)
    for (const line of [/^Uid:\t65532\t65532/m, /^CapBnd:\t0+$/m, /^NoNewPrivs:\t1$/m])
      expect(status).toMatch(line)
    expect(await box.must(`cat /proc/${pid}/mounts`)).toMatch(/^\S+ \/ \S+ ro\b/m)
  })

  test('the image resolves names, and trusts the public CAs and those of NODE_EXTRA_CA_CERTS', async () => {
    const node = (options: string, code: string) =>
      box.sh(`podman exec ${options} drover-coordinator /opt/drover/node -e '${code}'`)
    const roots =
      'console.log(tls.getCACertificates().map((pem) => new crypto.X509Certificate(pem).subject).join())'
    expect((await node('', roots)).stdout).toContain('ISRG Root X1')
    const request = 'fetch("https://localhost:8443/api/v1/health").then(({ status }) => console.log(status))'
    expect((await node('', request)).stderr).toContain('self-signed certificate')
    expect((await node(`-e NODE_EXTRA_CA_CERTS=${DATA}/keys/tls.crt`, request)).stdout).toBe('200\n')
  })

  test('a second coordinator on the same volume is refused, even on another port', async () => {
    const { code, stderr } = await runAlone(
      `-v drover-data:${DATA} -e DROVER_ADVERTISE=https://${box.address}:9443 -e DROVER_LISTEN=0.0.0.0:9443`,
    )
    expect([code, stderr]).toEqual([1, expect.stringContaining('another coordinator is using')])
  })

  test('SIGTERM stops it cleanly, and a new container keeps the login and the host', async () => {
    await box.must('podman stop drover-coordinator')
    expect(await box.must("podman inspect -f '{{.State.ExitCode}}' drover-coordinator")).toBe('0\n')
    await box.must('podman-compose down')
    await composeUp()
    await untilOnline()
  })

  test('an export restores the coordinator into an empty volume', async () => {
    await box.must('podman-compose down; install -d -o 65532 /srv/backups')
    const mounts = `-v drover-data:${DATA} -v /srv/backups:/backups`
    expect(await runAlone(mounts, 'export /backups')).toMatchObject({ code: 0 })
    await box.must('podman volume rm drover-data')
    await box.writeFile('/root/key', readFileSync(key))
    const restore = `restore --key - --yes --from /backups --advertise https://${box.address}:8443 <key`
    expect(await runAlone(mounts, restore)).toMatchObject({ code: 0 })
    await composeUp()
    await untilOnline()
  })
})
