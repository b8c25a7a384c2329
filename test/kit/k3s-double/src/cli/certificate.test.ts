import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { runCertificateCommand } from './certificate.ts'

const fixture = { root: '' }
const agent = (): string => join(fixture.root, 'var/lib/rancher/k3s/agent')
beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'certificate-'))
  mkdirSync(agent(), { recursive: true })
  for (const name of ['client-kubelet.crt', 'client-ca.crt']) writeFileSync(join(agent(), name), name)
})
afterEach(() => rmSync(fixture.root, { recursive: true, force: true }))

const rotate = (...options: readonly string[]): number | Promise<number> =>
  runCertificateCommand({
    given: ['rotate', ...options],
    env: { K3S_DOUBLE_ROOT: fixture.root },
    write: () => {},
    out: () => {},
  })

it("`certificate rotate` moves a node's certificates away and leaves its CAs", () => {
  expect(rotate('--service', 'kubelet', '--service', 'kube-proxy')).toBe(0)
  expect(readdirSync(agent()).filter((name) => name.endsWith('.crt'))).toEqual(['client-ca.crt'])
})

it('`certificate rotate` rejects a comma-separated list of services, as real k3s does', () => {
  expect(() => rotate('--service', 'kubelet,kube-proxy')).toThrow(
    'service kubelet,kube-proxy is not recognized',
  )
})
