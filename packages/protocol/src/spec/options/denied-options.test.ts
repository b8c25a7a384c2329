import { expect, it } from 'vitest'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { deniedOptionsIn, stepSettingsOf } from './denied-options.ts'

const config = {
  'node-name': 'one',
  'token-file': K3S_LAYOUT.serverToken,
  'etcd-arg': ['heartbeat-interval=100'],
  'write-kubeconfig-mode': '0600',
  debug: true,
  docker: true,
  'kubelet-arg': ['max-pods=50', 'root-dir=/srv'],
}

it.each([
  [[], []],
  [['*'], ['docker', 'kubelet-arg:root-dir']],
  [['debug'], ['debug']],
  [['kubelet-arg'], ['kubelet-arg:max-pods', 'kubelet-arg:root-dir']],
  [['kubelet-arg:max-pods'], ['kubelet-arg:max-pods']],
  [['etcd-arg', 'write-kubeconfig-mode'], []],
])("deny_options %j denies %j, and never Drover's own settings", (policy, denied) => {
  expect(deniedOptionsIn(policy, { config, paths: [] })).toEqual(denied)
})

it.each([
  ['*', ['files', 'registries', 'options with secrets']],
  ['files', ['files']],
  ['registries', ['registries']],
  ['etcd-s3', ['options with secrets']],
])('deny_options %s denies these kinds of files: %j', (entry, denied) => {
  const paths = ['audit.yaml', 'registries.yaml', 'config.yaml.d/51-drover-secrets.yaml']
  expect(
    deniedOptionsIn([entry], { config: {}, paths: paths.map((name) => `/etc/rancher/k3s/${name}`) }),
  ).toEqual(denied)
})

it('the settings that an adoption keeps count too', () => {
  const settings = stepSettingsOf({ kind: 'k3s.adopt', params: { config: {}, kept: { docker: true } } })
  expect(settings && deniedOptionsIn(['*'], settings)).toEqual(['docker'])
})
