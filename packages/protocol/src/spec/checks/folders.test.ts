import { specErrorsOf } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'

const errorsOf = (lines: string): readonly string[] =>
  specErrorsOf(`cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\n${lines}\n`)

it.each([
  '/',
  '/home',
  '/etc',
  '/etc/k3s',
  '/usr/k3s',
  '/var/lib/',
  '/tmp/k3s',
  '/var/lib/rancher',
  '/var/lib/rancher/k3s/x',
  '/srv/../etc',
  'data',
  '/srv/a b',
])('refuses %s as a data folder', (folder) => {
  expect(errorsOf(`options: { data-dir: "${folder}" }`).join()).toContain('options.data-dir: ')
  expect(errorsOf(`nodes: { one: { options: { kubelet-arg: ["--root-dir=${folder}"] } } }`).join()).toContain(
    'nodes.one.options.kubelet-arg',
  )
})

it.each(['/srv/k3s', '/data', '/home/k3s', '/mnt/disk/k3s/', '/usr/local/k3s', '/var/lib/rancher/k3s'])(
  'accepts %s as a data folder',
  (folder) => expect(errorsOf(`serverOptions: { data-dir: ${folder} }`)).toEqual([]),
)

it.each(['kubelet-arg+: [root-dir=/etc]', 'kubelet-arg: [root_dir=/etc]', 'kubelet-arg: [root-dir+=/etc]'])(
  "refuses a system folder as the kubelet's in the spelling %s",
  (line) => expect(errorsOf(`nodes: { one: { options: { ${line} } } }`).join()).toContain('of the system'),
)
