import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { HostResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { stdoutOrThrow, runOrThrow } from './command.ts'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop } from './drover/laptop.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const MINUTE_MS = 60_000

describe.skipIf(skipOrFail())('installing Drover with npm', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-by-npm-'))
  const fromGit = join(work, 'from-git')
  let lab: Lab

  // Runs this machine's npm and Node.js, without the environment of any npm that started this test.
  const npm = (home: string, ...args: readonly string[]): Promise<string> => {
    mkdirSync(join(work, home), { recursive: true })
    const path = (process.env['PATH'] ?? '').split(':').filter((folder) => !folder.includes('/node_modules/'))
    const env = Object.entries({ ...process.env, PATH: path.join(':'), HOME: join(work, home) })
      .filter(([name]) => !/^(?:npm_|INIT_CWD$|NODE$|NODE_ENV$|VITEST)/i.test(name))
      .map(([name, value]) => `${name}=${String(value)}`)
    return runOrThrow(['env', '-i', ...env, 'npm', ...args], { cwd: work, timeoutMs: 20 * MINUTE_MS })
  }

  /**
   * Lists the installed files with their checksums, except for the Node.js binary that the first start
   * unpacks.
   */
  const filesOf = (prefix: string): Promise<string> =>
    runOrThrow(['sh', '-c', 'find . -type f ! -path ./dist/npm/node -exec sha256sum {} + | sort -k 2'], {
      cwd: join(prefix, 'lib/node_modules/drover'),
    })

  /** Runs a join command on a host and waits until the coordinator shows it as online. */
  const enrol = async (
    host: Host,
    drover: (...args: readonly string[]) => Promise<string>,
  ): Promise<void> => {
    await host.must(await drover('join-command', '--quiet'), { timeoutMs: 5 * MINUTE_MS })
    await until(`${host.name} to be connected`, async () => {
      const hosts = z.array(HostResponseSchema).parse(JSON.parse(await drover('get', 'hosts', '-o', 'json')))
      return hosts.some(({ name, state, online }) => name === host.name && state === 'active' && online)
        ? true
        : null
    })
  }

  beforeAll(async () => {
    lab = await openLab({ name: `npm-${String(process.pid)}`, hosts: [{ name: 'one' }, { name: 'two' }] })
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test('Drover installs with npm from a git URL into an empty home, and its coordinator enrols a host', async () => {
    // Include uncommitted changes from this checkout. `git stash` fails if the index is stale, as in a copy.
    await runOrThrow(['git', '-C', root, 'status', '--short'])
    const changed = await runOrThrow(['git', '-C', root, 'stash', 'create'])
    const repository = join(work, 'drover.git')
    await runOrThrow(['git', 'init', '--quiet', '--bare', '--initial-branch=main', repository])
    const source = changed.trim() === '' ? 'HEAD' : changed.trim()
    await runOrThrow(['git', '-C', root, 'push', '--quiet', repository, `${source}:refs/heads/main`])
    await npm('home-git', 'install', '--global', '--prefix', fromGit, `git+file://${repository}`)

    const env = { DROVER_HOME: join(work, 'coordinator'), DROVER_PROFILE: join(work, 'profile.json') }
    const runInstalled = async (argv: readonly [string, ...string[]], stdin = ''): Promise<string> =>
      stdoutOrThrow(
        argv,
        await lab.admin.exec([join(fromGit, 'bin', argv[0]), ...argv.slice(1)], { env, stdin }),
      )
    const url = `https://${lab.admin.address}:8443`
    const answer = await runInstalled(['drover-coordinator', 'init', '--advertise', url])
    lab.spawnAdmin([join(fromGit, 'bin/drover-coordinator'), 'serve'], {
      env: { ...process.env, ...env },
      stdio: 'ignore',
    })
    await runInstalled(['drover', 'login'], answer)
    await enrol(lab.host('two'), (...args) => runInstalled(['drover', ...args]))
    expect(await lab.host('two').must('cat /opt/drover/current/VERSION')).toBe(
      await runInstalled(['drover', '--version']),
    )
  })

  test('an `npm pack` archive installs the same files as git, and the coordinator runs as a service', async () => {
    const host = lab.host('one')
    const prefix = join(host.root, 'usr/local')
    const archive = (await npm('home-pack', 'pack', '--silent', root)).trim().split('\n').at(-1) ?? ''
    await npm('home-pack', 'install', '--global', '--prefix', prefix, `./${archive}`)
    expect(await filesOf(prefix)).toBe(await filesOf(fromGit))

    const init = `init --advertise https://${host.address}:8443`
    expect((await host.sh(`drover ${init}`)).stderr).toContain('sudo drover-coordinator install')
    await host.must(`drover-coordinator ${init}`) // Run `init` as root before installing the service, as a user might when first trying it.
    await host.must(`drover-coordinator install && drover ${init}`)
    await enrol(host, (...args) => host.must(`drover ${args.join(' ')}`))
    expect(await host.must('find /var/lib/drover-coordinator ! -user drover')).toBe('')

    await host.must('drover-coordinator install --uninstall --purge')
    expect(await host.must('ls /opt /usr/local/bin; drover --version')).toMatch(
      /^\/opt:\ndrover\n\n\/usr\/local\/bin:\ndrover\ndrover-coordinator\n\d/,
    )
  })

  test.each([
    ['git', () => fromGit],
    ['packed', () => join(lab.host('one').root, 'usr/local')],
  ])('the command of the %s installation creates a cluster over ssh', async (name, prefixOf) => {
    const k3s = await prepareK3sBinary(work)
    const host = await lab.addHost({ name, node: !k3s.isReal, k3sReal: k3s.isReal })
    const laptop = createLaptop(lab, { home: join(work, `laptop-${name}`), k3s })
    await laptop.trust(host)
    await laptop.must(`${prefixOf()}/bin/drover up root@${host.address} -y ${laptop.k3sOptions}`)
    expect(await laptop.must('kubectl get nodes')).toMatch(new RegExp(`^${name} +Ready`, 'm'))
    await lab.removeHost(name)
  })
})
