import { expect, it } from 'vitest'
import {
  comparableDigest,
  fileDestinationError,
  filesNamedBy,
  isSameContent,
  renderRegistries,
} from './index.ts'

const ETC = '/etc/rancher/k3s'
const AGENT = '/var/lib/rancher/k3s/agent/etc'

it.each([
  `${ETC}/audit.yaml`,
  `${ETC}/certs/registry.example.org:5000/ca.crt`,
  `${AGENT}/kubelet.conf.d/50-shutdown.conf`,
  `${AGENT}/containerd/config-v3.toml.tmpl`,
  `${AGENT}/containerd/config.toml.d/gvisor.toml`,
])('a file may go to %s', (path) => expect(fileDestinationError(path)).toBeUndefined())

it.each([
  'audit.yaml',
  '/etc/passwd',
  `${ETC}-other/audit.yaml`,
  `${ETC}/../../shadow`,
  `${ETC}/./config.yaml`,
  `${ETC}//config.yaml`,
  `${ETC}/certs/`,
  `${ETC}/a b`,
  `${ETC}/.config.yaml.drover-tmp`,
  `${ETC}/config.yaml`,
  `${ETC}/config.yaml.d/99-mine.yaml`,
  `${ETC}/k3s.yaml`,
  `${ETC}/drover-server-token`,
  `${ETC}/drover-anything.yaml`,
  `${ETC}/k3s-agent-token`,
  `${ETC}/before-drover/config.yaml`,
  `${AGENT}/kubelet.conf.d/00-k3s-defaults.conf`,
  `${AGENT}/kubelet.conf.d/mine.yaml`,
  `${AGENT}/containerd/config.toml`,
  '/srv/k3s/agent/etc/kubelet.conf.d/50-mine.conf',
])('a file may not go to %s', (path) => expect(fileDestinationError(path)).toBeDefined())

it('the allowed paths follow data-dir and write-kubeconfig', () => {
  const config = { 'data-dir': '/srv/k3s/', 'write-kubeconfig': `${ETC}/admin.yaml` }
  expect(fileDestinationError('/srv/k3s/agent/etc/kubelet.conf.d/50-mine.conf', config)).toBeUndefined()
  expect(fileDestinationError(`${ETC}/admin.yaml`, config)).toContain('kubeconfig')
})

it('filesNamedBy lists what k3s reads, but not its logs or the files that it creates', () => {
  const named = filesNamedBy({
    'resolv-conf': `${ETC}/resolv.conf`,
    'kubelet-arg': [`--config=${ETC}/kubelet.yaml`, 'log-file=/var/log/kubelet.log'],
    'kube-apiserver-arg': [
      'oidc-ca-file=/srv/ca.crt',
      'audit-log-path=/var/log/audit.log',
      'runtime-config=api/all=true',
      'kubelet-certificate-authority=/var/lib/rancher/k3s/server/tls/server-ca.crt',
    ],
  })
  expect(named.map(({ option }) => option)).toEqual([
    'resolv-conf',
    'kubelet-arg: config',
    'kube-apiserver-arg: oidc-ca-file',
  ])
})

it('registries.yaml is compared as parsed, and its digest leaves the password out', () => {
  const path = `${ETC}/registries.yaml`
  const typed = '# ours\nconfigs:\n  a.lan:\n    auth: { username: me, password: 1234 }\nmirrors:\n  "*":\n'
  const rendered = (password: string, mirror = '*'): string =>
    renderRegistries({
      mirrors: { [mirror]: {} },
      configs: { 'a.lan': { auth: { password, username: 'me' } } },
    })
  expect(isSameContent(path, typed, rendered('1234'))).toBe(true)
  expect(isSameContent(path, typed, rendered('other'))).toBe(false)
  expect(comparableDigest(path, typed)).toBe(comparableDigest(path, rendered('${secret:a}')))
  expect(comparableDigest(path, typed)).not.toBe(comparableDigest(path, rendered('1234', 'docker.io')))
  expect(comparableDigest(`${ETC}/pin`, '1234\n')).toBeNull()
})
