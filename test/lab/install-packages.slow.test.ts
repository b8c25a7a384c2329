import { cpSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { makeNpmFolder } from '../../scripts/package/npm-folder.ts'
import { nativeArch } from '../../scripts/package/arches.ts'
import { buildRelease } from '../../scripts/release/build-release.ts'
import { openSigner } from '../../scripts/release/signer.ts'
import { RELEASED_FIXTURES_DIR } from '../contracts/released/unpack.ts'
import { lacksReleaseTools, openTestKeyring } from '../kit/release/test-key.ts'
import { runOrThrow } from './command.ts'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { parseReadmeTour } from './drover/read-tour.ts'
import type { Host } from './host.ts'
import { buildReleasedArchive } from './install/released-archive.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = join(import.meta.dirname, '../..')
const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
const arch = nativeArch()
const DATA = '/var/lib/drover-coordinator'
const OPT = '/opt/drover-coordinator'
const APT = 'DEBIAN_FRONTEND=noninteractive apt-get -y -o APT::Install-Recommends=false'
const VERSIONS = ['1.0.0', '1.1.0'] as const
const SERVE_FOLDER = `require('node:http').createServer((request, response) =>
  require('node:fs').readFile(process.argv[1] + request.url, (error, bytes) =>
    response.writeHead(error ? 404 : 200, { 'content-length': bytes?.length ?? 0 }).end(bytes))).listen(8080)`

const isSkipped = skipOrFail() || lacksReleaseTools()
const work = mkdtempSync(join(tmpdir(), 'drover-packages-'))
const state: { lab?: Lab } = {}
const lab = (): Lab => state.lab as Lab

const copyTo = async (host: Host, pattern: string): Promise<void> => {
  for (const file of globSync(join(work, pattern)))
    await host.writeFile(`/root/${basename(file)}`, readFileSync(file))
}
const footprint = (host: Host): Promise<string> =>
  host.must(
    'find /opt /usr/local /usr/bin /usr/lib /usr/share/doc /etc/systemd /var/lib -maxdepth 3 -path "*drover*" ! -path "*drover-lab*" ! -path "/var/lib/apt/*" | sort; getent passwd drover || true',
  )
const serviceState = (host: Host): Promise<string> =>
  host.must('systemctl is-enabled drover-coordinator || true; systemctl is-active drover-coordinator || true')
const pidOf = (host: Host): Promise<string> =>
  host.must('systemctl show -p MainPID --value drover-coordinator')
const keysOf = (host: Host): Promise<string> =>
  host.must(`cd ${DATA}/keys && sha256sum kek coordinator.key tls.key`)
/** The version that the running coordinator offers to hosts. */
const servedVersion = (host: Host): Promise<string> =>
  until('the coordinator to answer', async () => {
    const { stdout } = await host.sh('curl -fsk https://127.0.0.1:8443/install.sh')
    return /^VERSION='(.*)'/m.exec(stdout)?.[1] ?? null
  })
const initCommand = (host: Host): string => `drover init --advertise https://${host.address}:8443`

beforeAll(async () => {
  if (isSkipped) return
  const keyring = openTestKeyring(work)
  const key = keyring.createKey('Test')
  keyring.close()
  const common = { places, arches: [arch], fast: true, say: () => undefined }
  for (const [at, version] of VERSIONS.entries()) {
    const time = 1_767_225_600 + at
    using signer = openSigner({ key, time })
    await buildRelease({ ...common, out: join(work, version), version, time, signer })
  }
  state.lab = await openLab({
    name: `install-packages-${String(process.pid)}`,
    hosts: [{ name: 'debian' }, { name: 'laptop' }, { name: 'rpm', installed: ['rpm'] }],
  })
  lab().spawnAdmin([process.execPath, '-e', SERVE_FOLDER, work], { stdio: 'ignore' })
}, 1_200_000)

afterAll(async () => {
  await state.lab?.close()
  rmSync(work, { recursive: true })
})

describe.skipIf(isSkipped)('the deb from the apt repository, over an installation of 3312bca9', () => {
  let host: Host
  let keys = ''
  const useRepository = (folder: string) =>
    host.sh(`url=http://${lab().admin.address}:8080/${folder}/apt
      curl -fsS --retry 5 --retry-connrefused -o /etc/apt/keyrings/drover.asc $url/drover-signing-key.asc
      echo "deb [signed-by=/etc/apt/keyrings/drover.asc] $url stable main" >/etc/apt/sources.list.d/drover.list
      apt-get update`)
  const listHosts = async (): Promise<readonly { name: string; online: boolean }[]> =>
    JSON.parse(await host.must('drover get hosts -o json')) as { name: string; online: boolean }[]
  const awaitOwnAgent = () =>
    until('the Drover agent to connect', async () =>
      (await listHosts()).some(({ name, online }) => name === host.name && online) ? true : null,
    )

  beforeAll(async () => {
    host = lab().host('debian')
    const released = await buildReleasedArchive('3312bca9')
    if (released === null)
      process.stderr.write(`\nSKIPPED: this clone lacks 3312bca9, so today's archive installs its data\n`)
    const archive = released ?? join(work, `1.0.0/drover-1.0.0-linux-${arch}.tar.gz`)
    await host.writeFile('/root/old.tar.gz', readFileSync(archive))
    await host.writeFile(
      '/root/data.tar.gz',
      readFileSync(join(RELEASED_FIXTURES_DIR, '3312bca9/coordinator-home.tar.gz')),
    )
    await host.must(`mkdir old ${DATA}; tar -xzf old.tar.gz -C old --strip-components=1
      tar -xozf data.tar.gz -C ${DATA} --strip-components=1
      old/install-coordinator.sh && ${initCommand(host)}`)
    await host.must(await host.must('drover install-line --quiet'))
    await awaitOwnAgent()
    keys = await keysOf(host)
  })

  test.each([
    ['dists/stable/InRelease', /BADSIG/],
    [`dists/stable/main/binary-${arch}/Packages`, /Hash Sum mismatch/],
    [`pool/main/d/drover/drover_1.0.0_${arch}.deb`, /Hash Sum mismatch/],
  ])('apt refuses the repository if one byte of %s is changed', async (file, reason) => {
    const folder = `changed-${basename(file)}`
    cpSync(join(work, '1.0.0/apt'), join(work, folder, 'apt'), { recursive: true })
    await runOrThrow(['dd', `of=${join(work, folder, 'apt', file)}`, 'bs=1', 'seek=60', 'conv=notrunc'], {
      stdin: '#',
    })
    const update = await useRepository(folder)
    const install = await host.sh(`${APT} install drover`)
    expect([install.code, update.stderr + install.stderr]).toEqual([100, expect.stringMatching(reason)])
  })

  test('the deb takes over the service and the commands, and keeps the data, profile and agent', async () => {
    const names = (await listHosts()).map(({ name }) => name)
    expect(names).toEqual(expect.arrayContaining(['one', 'four']))
    expect(await useRepository('1.0.0')).toMatchObject({ code: 0, stderr: '' })
    expect(await host.must(`${APT} install drover`)).toContain('Coordinator 1.0.0 is running.')
    expect(await host.must('command -v drover; drover --version; ls /usr/local/bin; dpkg -V drover')).toBe(
      '/usr/bin/drover\n1.0.0\n',
    )
    expect([await servedVersion(host), await keysOf(host)]).toEqual(['1.0.0', keys])
    expect((await listHosts()).map(({ name }) => name)).toEqual(names)
    expect(await host.must('drover get clusters')).toContain('home')
    await awaitOwnAgent()
  })

  test("an archive's installer uses the package, and refuses to upgrade or remove it", async () => {
    await copyTo(host, `1.*/drover-1.*-linux-${arch}.tar.gz`)
    await host.must('for archive in drover-1.*.tar.gz; do tar -xzf $archive; done')
    const install = (version: string, args = '') =>
      host.sh(`drover-${version}-linux-${arch}/install-coordinator.sh ${args}`)
    const pid = await pidOf(host)
    expect((await install('1.0.0')).stdout).toMatch(/as a package \(deb\)[^]*is running/)
    for (const [version, args, advice] of [
      ['1.1.0', '', 'sudo apt install drover'],
      ['1.0.0', '--uninstall --purge', 'sudo apt remove drover'],
    ] as const) {
      const { code, stderr } = await install(version, args)
      expect([code, stderr]).toEqual([3, expect.stringContaining(advice)])
    }
    expect([await pidOf(host), await host.must('ls /usr/local/bin')]).toEqual([pid, ''])
  })

  test('an upgrade whose coordinator fails names the previous release, which rolls back', async () => {
    await host.writeFile(
      '/etc/systemd/system/drover-coordinator.service.d/fail.conf',
      `[Service]\nExecStart=\nExecStart=/bin/sh -c 'grep -q 1.0.0 ${OPT}/current/VERSION && exec ${OPT}/drover-coordinator serve'\n`,
    )
    await useRepository('1.1.0')
    const { code, stdout, stderr } = await host.sh(`${APT} upgrade`)
    expect([code, stdout + stderr]).toEqual([
      100,
      expect.stringMatching(/does not stay up[^]*Database backup[^]*releases\/1\.0\.0-/),
    ])
    await host.must(`rm -r /etc/systemd/system/drover-coordinator.service.d`)
    await host.must(`${OPT}/releases/1.0.0-*/install-coordinator.sh`)
    expect(await servedVersion(host)).toBe('1.0.0')
  })

  test("the upgrade from deb to deb backs up the database, and ignores apt's proxy", async () => {
    expect(await host.must('https_proxy=http://proxy.example:3128 dpkg --configure drover')).toMatch(
      /from 1\.0\.0 to 1\.1\.0[^]*Database backed up to [^]*1\.1\.0 is running/,
    )
    expect([await servedVersion(host), await keysOf(host)]).toEqual(['1.1.0', keys])
    await host.must(`test ! -e ${DATA}/proxy.env`)
    await awaitOwnAgent()
  })

  test('reinstalling leaves a disabled coordinator stopped, and keeps the previous release', async () => {
    await host.must('systemctl disable --now drover-coordinator')
    expect(await host.must(`${APT} reinstall drover`)).toContain('because the service was stopped')
    expect(await serviceState(host)).toBe('disabled\ninactive\n')
    expect(await host.must(`ls ${OPT}/releases | cut -d- -f1`)).toBe('1.0.0\n1.1.0\n')
    await host.must('systemctl enable --now drover-coordinator')
  })

  test('remove stops the coordinator and keeps the data, which the next installation uses', async () => {
    expect(await host.must(`${APT} remove drover`)).toContain(`Kept: ${DATA}`)
    await host.must(`test ! -e ${OPT}; test ! -e /usr/lib/drover; test ! -e /usr/bin/drover`)
    expect(await host.must('systemctl is-active drover-coordinator drover-agent')).toBe('inactive\nactive\n')
    await host.must(`${APT} install drover`)
    expect([await serviceState(host), await keysOf(host)]).toEqual(['enabled\nactive\n', keys])
    await awaitOwnAgent()
  })

  test("purging a removed package spares the data of an archive's installation", async () => {
    await host.must(`${APT} remove drover; drover-1.1.0-linux-${arch}/install-coordinator.sh`)
    expect(await host.must(`${APT} purge drover`)).toContain(`Kept ${DATA}`)
    expect([await servedVersion(host), await keysOf(host)]).toEqual(['1.1.0', keys])
  })
})

describe.skipIf(isSkipped)('the deb on a machine without a coordinator', () => {
  let host: Host
  const deb = (version: string): string => `/root/drover_${version}_${arch}.deb`

  beforeAll(async () => {
    host = lab().host('laptop')
    await copyTo(host, '1.*/*.deb')
  })

  test('it installs only the commands: no service, user or data', async () => {
    expect(await host.must(`${APT} install ${deb('1.0.0')}`)).toContain('No coordinator runs on this machine')
    expect(await host.must('runuser -u nobody -- drover --version; drover-coordinator --version')).toBe(
      '1.0.0\n1.0.0\n',
    )
    await host.must('drover-coordinator init --help')
    expect(
      (await footprint(host)).split('\n').filter((line) => !/^\/(?:usr|var\/lib\/dpkg)\//.test(line)),
    ).toEqual([''])
  })

  test('`drover init` sets up and starts the coordinator, and purge leaves nothing', async () => {
    await host.must(initCommand(host))
    expect(await serviceState(host)).toBe('enabled\nactive\n')
    expect(await host.must(`find ${DATA} ! -user drover; ls /usr/local/bin`)).toBe('')
    await host.must(`${APT} purge drover`)
    expect(await footprint(host)).toBe('')
  })

  test('in a chroot without systemd it installs, upgrades and is removed, and the image boots', async () => {
    const chroot = (script: string): Promise<string> =>
      runOrThrow(['chroot', host.root, 'env', '-i', 'PATH=/usr/sbin:/usr/bin', 'sh', '-euc', script])
    await host.shutdown()
    await chroot(`dpkg -i ${deb('1.0.0')}; drover-coordinator init --advertise https://${host.address}:8443`)
    expect(await chroot(`dpkg -i ${deb('1.1.0')}`)).toMatch(/backed up[^]*because systemd is not running/)
    await chroot(`dpkg --remove drover; test ! -e ${OPT}; dpkg -i ${deb('1.1.0')}`)
    await host.boot()
    expect(await servedVersion(host)).toBe('1.1.0')
  })

  test('an upgrade does not restart the coordinator if policy-rc.d forbids it', async () => {
    await host.writeFile('/usr/sbin/policy-rc.d', '#!/bin/sh\nexit 101\n', 0o755)
    const pid = await pidOf(host)
    expect(await host.must(`dpkg -i ${deb('1.0.0')}`)).toContain('policy-rc.d forbids it')
    expect(await pidOf(host)).toBe(pid)
  })
})

// Debian's rpm knows none of the installed libraries, hence --nodeps.
describe.skipIf(isSkipped)('the rpm, over an installation by npm', () => {
  let host: Host
  let keys = ''

  beforeAll(async () => {
    host = lab().host('rpm')
    const repository = join(work, 'npm')
    const options = { places, version: '0.9.0', arches: [arch], say: () => undefined }
    await makeNpmFolder({ ...options, out: join(repository, 'dist'), packing: 'fast' })
    for (const path of ['package.json', 'deploy/npm'])
      cpSync(join(root, path), join(repository, path), { recursive: true })
    const npm = `npm pack --ignore-scripts --silent ./npm && npm install --offline -g --prefix "$0" ./drover-*.tgz`
    await runOrThrow(
      [
        'env',
        '-i',
        `PATH=${process.env['PATH'] ?? ''}`,
        `HOME=${work}`,
        'sh',
        '-c',
        npm,
        `${host.root}/usr/local`,
      ],
      { cwd: work },
    )
    await host.must(`drover-coordinator install && ${initCommand(host)}`)
    keys = await keysOf(host)
    await copyTo(host, '1.*/*.{rpm,asc}')
  })

  test("the signed rpm installs, and takes over npm's service and commands", async () => {
    expect(await host.must('rpm --import drover-signing-key.asc; rpm -K drover-1.0.0-1.*.rpm')).toContain(
      'digests signatures OK',
    )
    expect(await host.must('rpm -U --nodeps drover-1.0.0-1.*.rpm')).toMatch(
      /npm uninstall -g drover[^]*from 0\.9\.0 to 1\.0\.0[^]*is running/,
    )
    expect(await host.must('command -v drover; rpm -V --nodeps drover; drover get hosts -o json')).toBe(
      '/usr/bin/drover\n[]\n',
    )
  })

  test("the upgrade keeps the data, and its release has none of the old version's files", async () => {
    expect(await host.must('rpm -U --nodeps drover-1.1.0-1.*.rpm')).toContain('Database backed up to')
    expect([await servedVersion(host), await keysOf(host)]).toEqual(['1.1.0', keys])
    expect(await host.must(`find ${OPT}/current/ /usr/lib/drover -name '*1.0.0*'`)).toBe('')
  })

  test('erasing keeps the data, and `install --uninstall --purge` deletes it', async () => {
    await host.must('rm -r /usr/local/lib/node_modules; rpm -e drover')
    expect([await host.must(`ls /opt; pgrep -u drover || true`), await keysOf(host)]).toEqual(['', keys])
    await host.must('rpm -U --nodeps drover-1.1.0-1.*.rpm')
    expect(await serviceState(host)).toBe('enabled\nactive\n')
    await host.must('drover-coordinator install --uninstall --purge; rpm -e drover')
    expect(await footprint(host)).toBe('')
  })
})

describe.skipIf(isSkipped)("the CLI's archive, on a machine without a checkout", () => {
  test('it does the quick start, and uninstalls it', { timeout: 900_000 }, async () => {
    const k3s = await prepareK3sBinary(work)
    const needs = { node: !k3s.isReal, k3sReal: k3s.isReal }
    const hosts = ['one', 'two', 'three', 'desk'].map((name) => ({ name, ...needs }))
    const site = await openLab({ name: `archive-${String(process.pid)}`, hosts })
    onTestFinished(async () => {
      await site.close()
    })
    const desk = site.host('desk')
    await copyTo(desk, '1.0.0/drover-cli-*.tar.gz')
    await desk.writeFile('/root/k3s', readFileSync(k3s.path), 0o755)
    const kubectl = '#!/bin/sh\nKUBECONFIG=~/.kube/config exec /root/k3s kubectl "$@"\n'
    await desk.writeFile('/usr/local/bin/kubectl', kubectl, 0o755)
    await desk.writeFile('/root/.ssh/config', 'StrictHostKeyChecking accept-new\n')
    const key = await desk.must("ssh-keygen -qt ed25519 -N '' -f .ssh/id_ed25519; cat .ssh/id_ed25519.pub")
    for (const host of site.hosts()) {
      await host.writeFile('/root/.ssh/authorized_keys', key)
      await host.must('systemctl start ssh')
    }

    const [, install] = /```sh\n([^]*?)```/.exec(readFileSync(join(root, 'docs/guides/install.md'), 'utf8'))
    const [, up, use, uninstall] = parseReadmeTour(readFileSync(join(root, 'README.md'), 'utf8'))
    const options = `--k3s-binary k3s --k3s-version ${k3s.version} --yes`
    const typed = [install, `${up.trim()} ${options}`, use, uninstall].join('\n')
    const output = await desk.must(typed, { timeoutMs: 800_000 })
    expect(output).toMatch(/1\.0\.0[^]*home is up: 3\/3[^]*three +Ready/)
    await site.host('one').must(`test ! -e /usr/local/bin/k3s; test ! -e ${DATA}`)
  })
})
