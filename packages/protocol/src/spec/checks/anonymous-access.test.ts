import { expect, it } from 'vitest'
import { checkSpecOffline } from '../check-offline.ts'

const HEAD = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one, two, three] }\n'
const PATH = '/etc/rancher/k3s/auth.yaml'
const DROP_INS = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d'
const OFF = 'anonymous: { enabled: false }'
const KUBELET_ON = 'authentication: { anonymous: { enabled: true } }'
const KUBELET_OFF = 'authentication: { anonymous: { enabled: false } }'

const warningsFor = (text: string): readonly string[] => {
  const { errors, remarks } = checkSpecOffline(HEAD + text)
  expect(errors).toEqual([])
  return remarks.map(({ message }) => message)
}

const file = (content: string, path = PATH, hosts: unknown = 'all') => ({ path, content, hosts })
const files = (...list: ReturnType<typeof file>[]): string => `files: ${JSON.stringify(list)}\n`
const apiServer = (more = ''): string =>
  `serverOptions: { kube-apiserver-arg: [authentication-config=${PATH}, ${more}] }\n`
const kubelet = (arg: string): string => `options: { kubelet-arg: [${arg}] }\n`

it.each([
  [apiServer() + files(file('anonymous: { enabled: yes, conditions: [] }')), /on every path/],
  [apiServer(), /can't read that file/],
  [apiServer() + files(file('${secret:auth}')), /can't read that file/],
  [apiServer() + files(file(OFF, PATH, ['one', 'two'])), /can't read that file/],
  [`nodes: { two: { options: { kube-apiserver-arg+: [--authentication-config=${PATH}] } } }`, /may accept/],
  [apiServer('anonymous-auth=true') + files(file('jwt: []')), /is anonymous-auth=true, so the API accepts/],
  [apiServer('anonymous-auth=false') + files(file(OFF)), /won't start/],
  [files(file(KUBELET_ON, `${DROP_INS}/50-a.conf`)), /the kubelet accepts .*50-a.conf/],
  [kubelet(`config=${PATH}`) + files(file(KUBELET_ON)), /the kubelet accepts/],
  [
    kubelet('config-dir=/etc/rancher/k3s/k/') + files(file(KUBELET_ON, '/etc/rancher/k3s/k/a.conf')),
    /the kubelet accepts/,
  ],
  [files(file('readOnlyPort: 10255', `${DROP_INS}/50-a.conf`)), /sets readOnlyPort/],
])('warns once about anonymous access with %s', (text, warning) => {
  expect(warningsFor(text)).toEqual([expect.stringMatching(warning)])
})

it.each([
  // The plan turns it off for these two.
  apiServer() + files(file('jwt: []')),
  apiServer() + files(file(`# ${OFF}\nanonymous:`)),
  apiServer() + files(file(OFF, PATH, 'servers')),
  apiServer() + files(file(OFF, PATH, ['one', 'two', 'three'])),
  apiServer() + files(file('{ "anonymous": { "enabled": true, "conditions": [{ "path": "/livez" }] } }')),
  apiServer('anonymous-auth=false') + files(file('jwt: []')),
  apiServer('anonymous-auth=false'),
  'serverOptions: { kube-apiserver-arg: [oidc-issuer-url=https://id.example.org, oidc-client-id=k3s] }',
  files(file(KUBELET_ON)),
  files(file(KUBELET_OFF, `${DROP_INS}/60-b.conf`), file(KUBELET_ON, `${DROP_INS}/50-a.conf`)),
  kubelet('anonymous-auth=false') + files(file(KUBELET_ON, `${DROP_INS}/50-a.conf`)),
  files(file('readOnlyPort: 0', `${DROP_INS}/50-a.conf`)),
])("doesn't warn about anonymous access with %s", (text) => {
  expect(warningsFor(text)).toEqual([])
})
