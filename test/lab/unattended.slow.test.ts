import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bootWithUserData, CLOUD_INIT_HOST, filesWithToken } from './automation/cloud-init-host.ts'
import { FAKE_GH, runJob } from './automation/run-workflow.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { describeHost, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const deploy = (path: string): string => fileURLToPath(new URL(`../../deploy/${path}`, import.meta.url))
const WORKFLOW = deploy('ci/github-actions.yaml')
const SPEC = 'cluster: home\nk3s: { version: VERSION }\nservers: { names: [plain] }\nsnapshots: false\n'
const SLOW = { timeout: 900_000 }

const lacks = (...tools: string[]): boolean => {
  const missing = tools.filter((tool) => spawnSync(tool, ['--version']).status !== 0)
  if (missing.length > 0)
    process.stderr.write(`\nSKIPPED: the tests that need ${missing.join(' and ')} in PATH\n`)
  return missing.length > 0
}

test.skipIf(lacks('actionlint'))('actionlint accepts the example workflow', () => {
  expect(spawnSync('actionlint', [WORKFLOW], { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' })
})

describe.skipIf(skipOrFail())('unattended enrolment and CI', SLOW, () => {
  let site: Site
  let cloud: Host
  let plain: Host
  let tofu: Host
  let path = ''

  const joinCommand = async (...more: string[]): Promise<string> =>
    (await site.must(['join-command', '--quiet', '--for', '365d', '--cidr', '10.0.0.0/24', ...more])).trim()
  const restartCoordinator = async (): Promise<void> => {
    await site.killCoordinator()
    await site.startCoordinator()
  }
  const untilFileHas = (host: Host, file: string, text: string): Promise<true> =>
    until(
      `"${text}" in ${file}`,
      async () => (await host.exec(['grep', '-q', text, file])).code === 0 || null,
      {
        limitMs: 180_000,
        saw: () => host.must(`tail -n 30 ${file}`),
      },
    )

  beforeAll(async () => {
    site = await openSite({ name: 'unattended', hosts: { plain: null } })
    plain = site.lab.host('plain')
    const runtime = { node: !site.k3s.isReal, k3sReal: site.k3s.isReal }
    cloud = await site.lab.addHost({ name: 'cloud', ...CLOUD_INIT_HOST, ...runtime })
    tofu = await site.lab.addHost({ name: 'tofu', ...CLOUD_INIT_HOST, ...runtime })
    const release = await ensureSharedReleaseBuild(join(site.adminDir, 'out'))
    const bin = join(site.adminDir, 'bin')
    mkdirSync(bin)
    writeFileSync(join(bin, 'drover'), `#!/bin/sh\nexec ${release}/node ${release}/drover.cjs "$@"\n`, {
      mode: 0o755,
    })
    writeFileSync(join(bin, 'gh'), FAKE_GH, { mode: 0o755 })
    path = `${bin}:${process.env['PATH'] ?? ''}`
  }, 1_200_000)
  afterAll(() => site.close())

  test('cloud-init waits for a coordinator that is down, also across a reboot and a new signing key', async () => {
    const line = await joinCommand('--label', 'role=worker')
    await site.killCoordinator()
    await site.coordinatorCli('rotate', 'signing', '--now')
    const log = '/var/log/cloud-init-output.log'
    await bootWithUserData(
      cloud,
      readFileSync(deploy('cloud-init/user-data.yaml'), 'utf8').replace('JOIN_COMMAND', () => line),
    )
    await untilFileHas(cloud, log, `Waiting for ${site.url}`)
    await cloud.powerCut()
    await cloud.boot()
    await site.startCoordinator()
    await cloud.must('cloud-init schema --config-file /var/lib/cloud/seed/nocloud/user-data')
    await untilFileHas(cloud, log, 'Cloud-init .* finished')
    expect(await describeHost(site, 'cloud')).toMatchObject({ state: 'active', labels: { role: 'worker' } })
    expect(await filesWithToken(cloud, line)).toEqual([
      ...['cloud-config.txt', 'obj.pkl', 'user-data.txt', 'user-data.txt.i'].map(
        (name) => `/var/lib/cloud/instances/cloud/${name}`,
      ),
      '/var/lib/cloud/seed/nocloud/user-data',
    ])
    expect(await site.enrol(plain, line)).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('used up') as string,
    })
  })

  test('the installer accepts the new signing key on an enrolled host, and waits until its agent has connected', async () => {
    const line = await joinCommand()
    const key = line.slice(line.indexOf('--url'))
    await cloud.must(`curl -fsSk ${site.url}/install.sh -o /root/install.sh`)
    await site.killCoordinator()
    await cloud.must('systemctl stop drover-agent; rm /run/drover/agent-state.json; : >/root/out')
    const installing = cloud.sh(`sh /root/install.sh ${key} >/root/out`, { timeoutMs: 300_000 })
    await untilFileHas(
      cloud,
      '/root/out',
      'Waiting for the Drover agent to reach the coordinator (unreachable',
    )
    await site.startCoordinator()
    expect(await installing).toMatchObject({ code: 0 })
  })

  test('Ansible enrols a host without Python once, from an encrypted file, and logs no token', async () => {
    expect((await plain.sh('command -v python3')).code).not.toBe(0)
    await plain.must('sh /opt/drover/current/install.sh --uninstall')
    const line = await joinCommand()
    await cloud.writeFile('/root/play/enrol.yaml', readFileSync(deploy('ansible/enrol.yaml')))
    await cloud.writeFile('/root/play/join.sh', `${line}\n`, 0o600)
    await cloud.writeFile(
      '/root/play/inventory.ini',
      `plain ansible_host=${plain.address} ansible_user=root\n`,
    )
    await cloud.writeFile(
      '/root/.ssh/known_hosts',
      `${plain.address} ${await plain.readFile('/etc/ssh/ssh_host_ed25519_key.pub')}`,
    )
    await cloud.must('ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519; echo secret >/root/vault')
    await plain.writeFile(
      '/root/.ssh/authorized_keys',
      await cloud.readFile('/root/.ssh/id_ed25519.pub'),
      0o600,
    )
    const ansible = (command: string): Promise<string> =>
      cloud.must(`${command} --vault-password-file /root/vault 2>&1 </dev/null | cat`, {
        cwd: '/root/play',
        timeoutMs: 600_000,
      })
    await ansible('ansible-vault encrypt join.sh')
    const first = await ansible('ansible-playbook -vvvv -i inventory.ini enrol.yaml')
    expect(first).toMatch(/changed=1 +unreachable=0 +failed=0/)
    expect(first).not.toContain('drvj1_')
    expect(await ansible('ansible-playbook -i inventory.ini enrol.yaml')).toMatch(
      /changed=0 +unreachable=0 +failed=0/,
    )
    expect([await filesWithToken(plain, line), await filesWithToken(cloud, line)]).toEqual([[], []])
    await site.inventory('plain')
  })

  test.skipIf(lacks('tofu', 'jq'))(
    'OpenTofu renders user data, waits for its host and applies a spec',
    async () => {
      const cwd = join(site.adminDir, 'module')
      const line = await joinCommand()
      cpSync(deploy('opentofu'), join(cwd, 'drover'), { recursive: true })
      writeFileSync(
        join(cwd, 'main.tf'),
        `variable "join_command" { sensitive = true }
      module "drover" {
        source       = "./drover"
        join_command = var.join_command
        spec_file    = "${site.spec('tofu', `${SPEC}agents: { names: [tofu] }\n`)}"
        wait_seconds = 300
        hosts        = ["plain", terraform_data.machine.output]
      }
      resource "terraform_data" "machine" {
        input = "tofu"
        provisioner "local-exec" {
          command     = "printenv USER_DATA >user-data.new && mv user-data.new user-data"
          environment = { USER_DATA = module.drover.user_data }
        }
        triggers_replace = module.drover.user_data
      }`,
      )
      const env = {
        PATH: path,
        DROVER_PROFILE: join(site.adminDir, 'profile.json'),
        TF_VAR_join_command: `${line}\n`,
      }
      const run = (...args: string[]) =>
        site.lab.admin.exec(['tofu', ...args, '-no-color'], { cwd, env, timeoutMs: 800_000 })
      expect(await run('init')).toMatchObject({ code: 0 })
      const applying = run('apply', '-auto-approve')
      const userData = await until(
        'the user data',
        () => spawnSync('cat', ['user-data'], { cwd, encoding: 'utf8' }).stdout || null,
        {
          saw: async () => (await applying).stderr,
        },
      )
      await bootWithUserData(tofu, userData)
      const applied = await applying
      expect(applied).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('Waiting for tofu to enrol') as string,
      })
      expect(applied.stdout).not.toContain('drvj1_')
      expect(await describeHost(site, 'tofu')).toMatchObject({ cluster: 'home', node: 'ready' })
      expect(readFileSync(join(cwd, 'terraform.tfstate'), 'utf8')).toContain('drvj1_')
      expect(await run('plan', '-detailed-exitcode')).toMatchObject({ code: 0 })
    },
  )

  test.skipIf(lacks('jq'))(
    'the CI workflow applies the reviewed plan, and refuses a stale or missing one',
    async () => {
      const checkout = join(site.adminDir, 'checkout')
      mkdirSync(join(checkout, 'cluster'), { recursive: true })
      const specWith = (tier: string): string =>
        SPEC.replace('[plain] }', `[plain], labels: { tier: ${tier} } }`).replace('VERSION', site.k3s.version)
      await site.must(['apply', '-f', site.spec('first', specWith('none')), '--yes', '--wait'], {
        timeoutMs: 600_000,
      })
      const login = (role: string): Promise<string> =>
        site.must(['token', 'create', '--role', role, '--name', 'ci', '--cluster', 'home', '-o', 'json'])
      const operator = await login('operator')
      const job = (name: string, spec: string, secret = operator) => {
        writeFileSync(join(checkout, 'cluster/home.yaml'), spec)
        const hash = createHash('sha256').update(spec).digest('hex')
        return runJob(WORKFLOW, name, {
          runner: site.lab.admin,
          checkout,
          env: { PATH: path, ARTIFACTS: join(site.adminDir, 'artifacts') },
          expressions: { 'secrets.DROVER_LOGIN': secret, "hashFiles('cluster/**')": hash },
        })
      }
      const failure = (code: number, text: string) => ({
        code,
        stderr: expect.stringContaining(text) as string,
      })
      expect(await job('plan', specWith('a'), await login('viewer'))).toMatchObject(
        failure(3, 'auth.forbidden'),
      )
      expect(await job('plan', 'cluster: home\nservres: 1\n')).toMatchObject({
        stderr: expect.stringContaining('servres') as string,
      })
      for (const tier of ['a', 'b'])
        expect(await job('plan', specWith(tier), await login('planner'))).toMatchObject({
          code: 0,
          stdout: expect.stringContaining(`tier: ${tier}`) as string,
        })
      expect(await job('apply', specWith('c'))).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('have no plan') as string,
      })
      expect(await job('apply', specWith('a'))).toMatchObject({ code: 0 })
      expect(await job('apply', specWith('b'))).toMatchObject(
        failure(3, 'ci has approved another plan for home'),
      )
      for (const name of ['plan', 'apply']) expect(await job(name, specWith('b'))).toMatchObject({ code: 0 })
    },
  )

  test('after a new TLS key, a join command fails at once, and drover status and get tokens name its token', async () => {
    const line = await joinCommand()
    await site.coordinatorCli('rotate', 'tls')
    await restartCoordinator()
    const { code, stderr } = await site.enrol(cloud, line)
    expect([code, stderr]).toEqual([90, expect.not.stringContaining('Waiting')])
    const id = /drvj1_([a-z2-7]+)/.exec(line)?.[1] ?? ''
    expect(await site.must(['status'])).toContain(`drover delete token ${id}`)
    expect(await site.must(['get', 'tokens'])).toMatch(new RegExp(`${id} .*TLS key has changed`))
  })
})
