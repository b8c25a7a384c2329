import { renderK3sConfig } from '@drover/protocol'
import { expect, it } from 'vitest'
import { yamlTopKeys } from './config-file.ts'

it('finds plain, quoted and appending top-level YAML keys', () => {
  const text = `# node-ip: commented
node-ip: 10.0.0.1
"disable":
  - traefik
disable+:
- servicelb
'write-kubeconfig-mode': "0600"
kubelet-arg:
  nested: 1
data-dir : /x
url:http://no-space
---
`
  expect(yamlTopKeys(text)).toEqual([
    'node-ip',
    'disable',
    'write-kubeconfig-mode',
    'kubelet-arg',
    'data-dir',
  ])
})

it('finds every key in a config file rendered by Drover', () => {
  const config = {
    'node-name': 'one',
    disable: ['traefik', 'a: b'],
    'secrets-encryption': true,
    'https-listen-port': 6443,
  }
  expect(yamlTopKeys(renderK3sConfig(config))).toEqual(Object.keys(config).toSorted())
})
