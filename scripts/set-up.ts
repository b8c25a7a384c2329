// Installs the Debian packages that lab hosts, verify and packaging need, when run as root on Debian. With
// micromamba, it also installs S3 servers, restic, helm, actionlint and a Kubernetes control plane for the
// tests. It prints what it installs. Set DROVER_SET_UP=no to skip the installation. Without an option, it installs
// what the slow tests need.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { findRestic } from '../test/kit/restic.ts'
import { findS3Tool, rcloneServesS3, S3_TOOLS_CACHE } from '../test/kit/s3/s3-tools.ts'
import { pathWithSlowLaneTools, SLOW_LANE_TOOLS } from './test/slow-lane-tools.ts'

const PACKAGES = {
  packaging: 'ca-certificates curl xz-utils binutils',
  release: 'rpm gpg gpg-agent gpgv',
  verify: 'shellcheck',
  lab: 'systemd-container debootstrap dbus iproute2 nftables procps',
  tests: 'age openssl',
  postgres: 'postgresql',
  page: 'chromium fonts-dejavu-core',
  arm64:
    'binutils-aarch64-linux-gnu qemu-user-static libc6-arm64-cross libstdc++6-arm64-cross libgcc-s1-arm64-cross',
} as const

/** For lab hosts with their own kernel. Only the option `--guests` adds these. */
const GUEST_PACKAGES = 'qemu-system-x86 qemu-system-arm qemu-user-static e2fsprogs openssh-client tcpdump'

/**
 * For `test:online`, MariaDB's dumps, crashes of a recovery, and the imitations of the Internet, a home
 * router and a Mac.
 */
const SLOW_PACKAGES =
  'pebble docker-registry skopeo vde-switch vde-wirefilter bzip2 libarchive-tools busybox dnsmasq-base mariadb-server-core mariadb-client redis-tools strace'

/** Each option limits the set-up to what one command needs. */
const SUBSETS = {
  '--unit': [PACKAGES.verify, PACKAGES.tests, PACKAGES.packaging],
  '--integration': [
    PACKAGES.tests,
    PACKAGES.packaging,
    PACKAGES.arm64,
    PACKAGES.lab,
    PACKAGES.page,
    PACKAGES.postgres,
  ],
  '--lab-only': [PACKAGES.lab, PACKAGES.packaging, PACKAGES.page],
  '--release-only': [PACKAGES.packaging, PACKAGES.release, PACKAGES.arm64],
}
const subset = Object.entries(SUBSETS).find(([option]) => process.argv.includes(option))?.[1]
const isForSlowTests = subset === undefined

const isInstalled = (name: string): boolean =>
  spawnSync('dpkg-query', ['-W', '-f=${Status}', name], { encoding: 'utf8' }).stdout.includes(
    'install ok installed',
  )

const wanted = [
  ...(subset ?? Object.values(PACKAGES)),
  ...(isForSlowTests ? [SLOW_PACKAGES] : []),
  ...(process.argv.includes('--guests') ? [GUEST_PACKAGES] : []),
].flatMap((names) => names.split(' '))
const isDebian = existsSync('/usr/bin/apt-get') && existsSync('/usr/bin/dpkg-query')
const missing = isDebian ? wanted.filter((name) => !isInstalled(name)) : []

/**
 * Installing PostgreSQL would create and start a system cluster on port 5432. This setting prevents that
 * while the packages are installed. The tests start their own servers.
 */
const NO_CLUSTER = '/etc/postgresql-common/createcluster.d/drover-set-up.conf'

if (missing.length > 0 && process.getuid?.() === 0 && process.env['DROVER_SET_UP'] !== 'no') {
  console.log(`set-up: installing Debian packages: ${missing.join(' ')}`)
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
  const apt = (args: readonly string[]): number =>
    spawnSync('apt-get', [...args], { stdio: ['ignore', 'ignore', 'inherit'], env }).status ?? 1
  if (missing.includes('postgresql')) {
    mkdirSync(dirname(NO_CLUSTER), { recursive: true })
    writeFileSync(NO_CLUSTER, 'create_main_cluster = false\n')
  }
  if (
    apt(['update', '-qq']) !== 0 ||
    apt(['install', '-y', '-qq', '--no-install-recommends', ...missing]) !== 0
  ) {
    console.error('set-up: the packages cannot be installed; what needs them is skipped or says so')
  }
  rmSync(NO_CLUSTER, { force: true })
  // The package starts a registry on port 5000 of every interface. The tests start their own.
  if (missing.includes('docker-registry')) spawnSync('systemctl', ['disable', '--now', 'docker-registry'])
} else if (missing.length > 0) {
  console.log(
    `set-up: these Debian packages are missing: ${missing.join(' ')}; as root they are installed here`,
  )
}

const S3_SERVERS = [
  { tool: 'weed', conda: 'seaweedfs', tests: 'the tests of S3 targets' },
  { tool: 'rclone', conda: 'rclone', tests: 'the slow tests on rclone serve s3' },
] as const

const mayInstall = process.env['DROVER_SET_UP'] !== 'no'
const install = (program: string, args: readonly string[]): void =>
  void spawnSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'] })

const debianRcloneServesS3 = (): boolean => {
  const { stdout } = spawnSync('apt-cache', ['policy', 'rclone'], {
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  })
  return rcloneServesS3(/Candidate: (\S+)/.exec(stdout)?.[1] ?? '')
}

const installFromConda = (tool: string, conda: string): void => {
  if (spawnSync('micromamba', ['--version']).status !== 0) return
  const folder = join(S3_TOOLS_CACHE, tool)
  console.log(`set-up: installing conda-forge's ${conda} in ${folder}`)
  install('micromamba', [
    'create',
    '-y',
    '-q',
    '-p',
    folder,
    '--override-channels',
    '-c',
    'conda-forge',
    ...conda.split(' '),
  ])
}

const installS3Server = ({ tool, conda }: (typeof S3_SERVERS)[number]): void => {
  if (tool === 'rclone' && isDebian && process.getuid?.() === 0 && debianRcloneServesS3()) {
    console.log('set-up: installing the Debian package rclone')
    return install('apt-get', ['install', '-y', '-qq', '--no-install-recommends', 'rclone'])
  }
  installFromConda(tool, conda)
}

const servers = S3_SERVERS.filter(
  ({ tool }) => isForSlowTests || (tool === 'weed' && process.argv.includes('--integration')),
)
for (const server of servers) {
  if (mayInstall && findS3Tool(server.tool) === null) installS3Server(server)
  if (findS3Tool(server.tool) === null)
    console.log(
      `set-up: ${server.tool} is missing, so ${server.tests} are skipped; with micromamba it is installed here`,
    )
}

if (isForSlowTests && mayInstall && findRestic() === null) installFromConda('restic', 'restic')
if (isForSlowTests && findRestic() === null)
  console.log(
    'set-up: restic 0.18 is missing, so the tests of volume backups are skipped; with micromamba it is installed here',
  )

const isOnPath = (tool: string): boolean =>
  spawnSync('sh', ['-c', `command -v ${tool}`], { env: { PATH: pathWithSlowLaneTools() } }).status === 0

for (const [tool, conda] of isForSlowTests ? Object.entries(SLOW_LANE_TOOLS) : []) {
  if (mayInstall && !isOnPath(tool)) installFromConda(tool, conda)
  if (!isOnPath(tool))
    console.log(`set-up: ${tool} is missing, so its tests are skipped; with micromamba it is installed here`)
}
