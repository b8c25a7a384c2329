import { describe, expect, it } from 'vitest'
import { parseAdminKubeconfig } from './kubeconfig.ts'

/** k3s.yaml as written by k3s v1.36. */
const TEXT = `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: Y2E=
    server: https://127.0.0.1:6443
  name: default
contexts:
- context:
    cluster: default
    user: default
  name: default
current-context: default
kind: Config
users:
- name: default
  user:
    client-certificate-data: Y2VydA==
    client-key-data: a2V5
`

describe('parseAdminKubeconfig', () => {
  it('parses k3s.yaml from current and older k3s releases', () => {
    expect(parseAdminKubeconfig(TEXT)).toEqual({ ca: 'Y2E=', cert: 'Y2VydA==', key: 'a2V5' })
    expect(
      parseAdminKubeconfig(TEXT.replace('kind: Config\n', 'kind: Config\npreferences: {}\n')),
    ).not.toBeNull()
  })

  it.each(['0.0.0.0', '10.0.0.11', '[::]'])(
    'parseAdminKubeconfig accepts the server address %s and returns only the credentials',
    (host) => {
      expect(parseAdminKubeconfig(TEXT.replace('127.0.0.1', host))).toEqual({
        ca: 'Y2E=',
        cert: 'Y2VydA==',
        key: 'a2V5',
      })
    },
  )

  it.each([
    [
      'an exec plug-in',
      TEXT.replace(
        '    client-key-data: a2V5\n',
        '    client-key-data: a2V5\n    exec:\n      command: /bin/sh\n',
      ),
    ],
    [
      'insecure-skip-tls-verify',
      TEXT.replace('    server:', '    insecure-skip-tls-verify: true\n    server:'),
    ],
    ['a server with a path', TEXT.replace(':6443', ':6443/x')],
    ['plain http', TEXT.replace('https:', 'http:')],
    ['a key file instead of the key', TEXT.replace('client-key-data: a2V5', 'client-key: /etc/shadow')],
    ['a second document', `${TEXT}---\n${TEXT}`],
    ['a second user', `${TEXT}- name: other\n  user:\n    token: x\n`],
    ['carriage returns', TEXT.replaceAll('\n', '\r\n')],
    ['nothing', ''],
    ['half of it', TEXT.slice(0, 200)],
  ])('parseAdminKubeconfig rejects a k3s.yaml with %s', (_name, text) => {
    expect(parseAdminKubeconfig(text)).toBeNull()
  })
})
