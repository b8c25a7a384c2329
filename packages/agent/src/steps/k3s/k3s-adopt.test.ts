import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import type { StepParams, TypedOrder } from '@drover/protocol'
import { SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS, STEP_TEST_SECRETS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost, readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { describe, expect, it } from 'vitest'
import { readK3sConfigFact } from '../../facts/readers/config.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'

const fresh = createPreparedHostFactory()
const order = (change: Partial<StepParams<'k3s.adopt'>> = {}, place = 0): TypedOrder =>
  ({
    ...orderForCase('k3s.adopt', place),
    params: { ...STEP_TEST_PARAMS['k3s.adopt'], ...change },
  }) as TypedOrder
const K3S = '/etc/rancher/k3s'
const OWN_TOKEN = '/var/lib/rancher/k3s/server/token'

describe('k3s.adopt', () => {
  it('leaves no token in a file that all users can read', async () => {
    const root = await fresh('k3s.adopt')
    mkdirSync(`${root}/etc/default`, { recursive: true })
    writeFileSync(`${root}/etc/default/k3s`, '# K3S_TOKEN=secret\n', { mode: 0o644 })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(statSync(`${root}/etc/default/k3s`).mode & 0o777).toBe(0o600)
  })

  it("moves all settings into Drover's files, backs up the originals, and restarts nothing", async () => {
    const root = await fresh('k3s.adopt')
    const read = (path: string): string => readFileSync(`${root}${path}`, 'utf8')
    const before = readK3sEventLog(root)
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({ type: 'DONE' })
    expect('result' in end ? end.result : {}).toHaveProperty('sealed')
    expect(readK3sEventLog(root)).toEqual(before)
    expect(read('/etc/systemd/system/k3s.service')).toContain('ExecStart=/usr/local/bin/k3s server\n')
    expect(read('/etc/systemd/system/k3s.service.env')).toBe("HTTP_PROXY='http://proxy:3128'\n")
    expect(read(`${K3S}/drover-server-token`)).toBe(`K10${'a'.repeat(64)}::server:secret\n`)
    expect(read(`${K3S}/drover-agent-token`)).toBe(`K10${'a'.repeat(64)}::node:secret\n`)
    expect(read(`${K3S}/config.yaml.d/60-adopted.yaml`)).toContain('write-kubeconfig-mode: "644"')
    expect(existsSync(`${root}/etc/systemd/system/k3s.service.d`)).toBe(false)
    expect(readdirSync(`${root}${K3S}`)).not.toContain('config.yaml')
    expect(readdirSync(`${root}${K3S}/before-drover`)).toEqual([
      'config.yaml',
      'k3s.service',
      'k3s.service.env',
    ])
  })

  it('takes over files as they are, moves S3 keys to their own drop-in, and reports secrets only encrypted', async () => {
    const root = await fresh('k3s.adopt')
    const registries = 'configs: { r.example.org: { auth: { password: hunter2 } } }\n'
    writeFileSync(`${root}${K3S}/registries.yaml`, registries)
    writeFileSync(`${root}${K3S}/config.yaml`, 'etcd-s3-secret-key: "a: b"\n')
    const reports = { 'registry-r.example.org-password': 1, 's3-secret-key': 1 }
    const files = [`${K3S}/registries.yaml`, SECRET_OPTIONS_PATH].map((path) => ({
      path,
      sha256: 'a'.repeat(64),
    }))
    const config = {
      ...STEP_TEST_PARAMS['k3s.adopt'].config,
      'etcd-s3-secret-key': '${secret:s3-secret-key}',
    }
    const running = { 'etcd-s3-secret-key': ['********'] }
    const end = await executeStepOnFakeHost({ root, order: order({ files, reports, config, running }) })
    expect(end).toHaveProperty('result.sealedSecrets')
    expect(JSON.stringify(end)).not.toContain('hunter2')
    expect(readFileSync(`${root}${K3S}/registries.yaml`, 'utf8')).toBe(registries)
    expect(readFileSync(`${root}${SECRET_OPTIONS_PATH}`, 'utf8')).toContain('etcd-s3-secret-key: "a: b"')
    const host = createFakeHost({ root })
    expect(Object.keys((await readK3sConfigFact(host))?.files ?? {})).toEqual(files.map(({ path }) => path))
    expect(await readChangedFiles(host, 'server')).toEqual([])
  })

  it("moves the operator's lines of the unit file to a drop-in, without k3s's own variables", async () => {
    const root = await fresh('k3s.adopt')
    const unit = `${root}/etc/systemd/system/k3s.service`
    const service = [
      'Environment="NO_PROXY=a, b" K3S_TOKEN=secret',
      'Environment=K3S_CONFIG_FILE=/srv/k3s.yaml',
      'EnvironmentFile=-/etc/proxy',
      'ExecStartPre=/sbin/modprobe overlay',
      'ExecStartPre=/usr/bin/mount \\\n/srv',
      'KillMode=process',
    ]
    appendFileSync(unit, `\n[Unit]\nRequiresMountsFor=/srv\n\n[Service]\n${service.join('\n')}\n`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readFileSync(`${unit}.d/00-adopted.conf`, 'utf8').split('\n').slice(1)).toEqual([
      '[Unit]',
      'RequiresMountsFor=/srv',
      '[Service]',
      'Environment="NO_PROXY=a, b"',
      'EnvironmentFile=-/etc/proxy',
      'ExecStartPre=/usr/bin/mount  /srv',
      '',
    ])
  })

  it('adoption renames old db.before-N directories, so that the next restore keeps the current data', async () => {
    const root = await fresh('k3s.adopt')
    const server = `${root}/var/lib/rancher/k3s/server`
    mkdirSync(`${server}/db.before-2`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readdirSync(server).filter((name) => name.startsWith('db.before'))).toEqual([
      `db.before-2.${order().id}`,
    ])
  })

  it("adoption deletes an earlier adoption's config drop-in when the spec covers every setting", async () => {
    const root = await fresh('k3s.adopt')
    writeFileSync(`${root}${K3S}/config.yaml.d/60-adopted.yaml`, 'disable: [traefik]\n')
    expect(await executeStepOnFakeHost({ root, order: order({ kept: {} }) })).toMatchObject({ type: 'DONE' })
    expect(existsSync(`${root}${K3S}/config.yaml.d/60-adopted.yaml`)).toBe(false)
  })

  it("adopting an additional server succeeds only if its server token matches the cluster's", async () => {
    const root = await fresh('k3s.adopt')
    const before = captureHostState(root)
    const other = { tells: false, ca: 'b'.repeat(64) }
    expect(await executeStepOnFakeHost({ root, order: order(other) })).toMatchObject({ code: 'k3s.adopt' })
    expect(captureHostState(root)).toEqual(before)
    writeFileSync(
      `${root}${OWN_TOKEN}`,
      `K10${'b'.repeat(64)}::server:${STEP_TEST_SECRETS['server-token']}\n`,
    )
    const end = await executeStepOnFakeHost({ root, order: order(other, 1) })
    expect(end).toMatchObject({ type: 'DONE' })
    expect('result' in end ? end.result : {}).not.toHaveProperty('sealed')
    expect(readFileSync(`${root}${K3S}/drover-agent-token`, 'utf8')).toBe(
      `K10${'b'.repeat(64)}::node:${STEP_TEST_SECRETS['agent-token']}\n`,
    )
  })

  it.each<[string, (root: string) => void, Partial<StepParams<'k3s.adopt'>>]>([
    ['another binary', () => undefined, { sha256: 'f'.repeat(64) }],
    ['another datastore', () => undefined, { datastore: 'etcd' }],
    [
      'flags in a systemd drop-in',
      (root) => {
        mkdirSync(`${root}/etc/systemd/system/k3s.service.d`)
        const text = '[Service]\nExecStart=\nExecStart=/usr/local/bin/k3s server --debug\n'
        writeFileSync(`${root}/etc/systemd/system/k3s.service.d/override.conf`, text)
      },
      {},
    ],
    ['no token', (root) => rmSync(`${root}${OWN_TOKEN}`), {}],
    [
      'a service that does not run',
      (root) =>
        updateHostState(root, ({ units }) => {
          if (units['k3s']) units['k3s'].active = 'inactive'
        }),
      {},
    ],
    [
      'a unit of the other role',
      (root) => writeFileSync(`${root}/etc/systemd/system/k3s-agent.service`, ''),
      {},
    ],
  ])('refuses to adopt and changes nothing on a host with %s', async (_what, change, params) => {
    const root = await fresh('k3s.adopt')
    change(root)
    const before = captureHostState(root)
    expect(await executeStepOnFakeHost({ root, order: order(params) })).toMatchObject({ code: 'k3s.adopt' })
    expect(captureHostState(root)).toEqual(before)
  })
})
