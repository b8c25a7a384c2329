import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import type { K3sSettings } from '../../core/k3s/settings/flags.ts'
import { type AdoptableFiles, readAdoptableFiles } from './adoptable-files.ts'

const K3S = '/etc/rancher/k3s'
const ETC = '/var/lib/rancher/k3s/agent/etc'
const fresh = createPreparedHostFactory()

const hostWith = async (files: Readonly<Record<string, string>>): Promise<string> => {
  const root = await fresh('k3s.adopt')
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, text)
  }
  return root
}
const read = (root: string, flags: K3sSettings = {}): Promise<AdoptableFiles> =>
  readAdoptableFiles(createFakeHost({ root }), 'server', flags)

it('reports registries.yaml without its logins or unknown keys, and the certificates that it names', async () => {
  const registries = `mirrors:
  "*":
  docker.io: { endpoint: ["https://me:pw/1@cache.example.org"] }
configs:
  r.example.org:5000:
    auth: { username: 007, password: 0123, token: ignored }
    tls: { ca_file: ${K3S}/ca.crt, key_file: ${K3S}/client.key, cert_file: /srv/client.crt, insecure_skip_verify: yes }
`
  const root = await hostWith({
    [`${K3S}/registries.yaml`]: registries,
    [`${K3S}/ca.crt`]: 'a CA\n',
    [`${K3S}/client.key`]: 'a key\n',
    '/srv/client.crt': 'elsewhere',
  })
  const { files, secrets } = await read(root)
  expect(secrets).toEqual({
    'registry-docker.io-login-1': 'me:pw/1',
    'registry-r.example.org-5000-password': '0123',
    'file-client.key': 'a key\n',
  })
  expect(JSON.parse(files[0]?.content ?? '')).toMatchObject({
    mirrors: {
      '*': {},
      'docker.io': { endpoint: ['https://${secret:registry-docker.io-login-1}@cache.example.org'] },
    },
    configs: { 'r.example.org:5000': { auth: { username: '007' }, tls: { insecure_skip_verify: true } } },
  })
  expect(files.slice(1).map(({ path, content }) => [path, content])).toEqual([
    [`${K3S}/ca.crt`, 'a CA\n'],
    ['/srv/client.crt', undefined],
    [`${K3S}/client.key`, '${secret:file-client.key}'],
  ])
  expect(JSON.stringify(files)).not.toMatch(/0123|ignored|pw\/1|a key/)
})

it("reports named files, the files that those name, and drop-ins, but not k3s's own", async () => {
  const root = await hostWith({
    [`${K3S}/admission.yaml`]: `plugins:\n  - path: ${K3S}/limits.yaml\n`,
    [`${K3S}/limits.yaml`]: 'resources: [secrets]\n',
    [`${K3S}/webhook.yaml`]: 'user:\n  token:\n    abc\n',
    [`${ETC}/kubelet.conf.d/00-k3s-defaults.conf`]: 'generated',
    [`${ETC}/kubelet.conf.d/50-mine.conf`]: 'maxPods: 200\n',
    [`${ETC}/containerd/config.toml`]: 'generated',
  })
  const args = [
    `admission-control-config-file=${K3S}/admission.yaml`,
    `audit-webhook-config-file=${K3S}/webhook.yaml`,
  ]
  const { files } = await read(root, { 'kube-apiserver-arg': args })
  expect(Object.fromEntries(files.map(({ path, content }) => [path, content]))).toEqual({
    [`${K3S}/admission.yaml`]: `plugins:\n  - path: ${K3S}/limits.yaml\n`,
    [`${K3S}/limits.yaml`]: 'resources: [secrets]\n',
    [`${K3S}/webhook.yaml`]: '${secret:file-webhook.yaml}',
    [`${ETC}/kubelet.conf.d/50-mine.conf`]: 'maxPods: 200\n',
  })
})

it('lists a link, broken YAML and a large file without their content', async () => {
  const root = await hostWith({
    [`${K3S}/registries.yaml`]: 'a: [password',
    [`${K3S}/big`]: 'x'.repeat(100_000),
  })
  symlinkSync('config.yaml', `${root}${K3S}/link`)
  const { files } = await read(root, { 'resolv-conf': [`${K3S}/link`], 'flannel-conf': [`${K3S}/big`] })
  expect(files.map(({ content }) => content)).toEqual([undefined, undefined, undefined])
})

it('finds S3 keys in the config and in AWS_ variables', async () => {
  const root = await hostWith({
    [`${K3S}/config.yaml`]: 'etcd-s3-secret-key: from-file\n',
    '/etc/systemd/system/k3s.service.d/s3.conf': '[Service]\nEnvironmentFile=/etc/s3\n',
    '/etc/s3': 'AWS_ACCESS_KEY_ID=from-env\nAWS_SECRET_ACCESS_KEY=unused\n',
  })
  expect((await read(root, { 'etcd-s3': ['true'] })).secrets).toEqual({
    's3-access-key': 'from-env',
    's3-secret-key': 'from-file',
  })
})

it.each([
  ['vpn-auth-file', 'name=tailscale,joinKey=hunter2'],
  ['flannel-conf', '{ "Backend": { "Type": "wireguard", "PSK": "hunter2" } }'],
  ['flannel-conf', 'passphrase = "hunter2"'],
])('the key in the file that %s names stays on the host: %s', async (flag, text) => {
  const { files } = await read(await hostWith({ [`${K3S}/a`]: text }), { [flag]: [`${K3S}/a`] })
  expect(files.map(({ content }) => content)).toEqual(['${secret:file-a}'])
})
