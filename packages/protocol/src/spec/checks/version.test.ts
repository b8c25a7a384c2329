import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('versions', () => {
  const tag = 'must be stable, latest, a line such as 1.36, or a complete release tag such as v1.36.2+k3s1'
  it.each([
    ['newest', tag],
    ['testing', tag],
    ['v1.36.2+rke2r1', tag],
    [
      'v1.32.0+k3s1',
      'opens the read-only kubelet port 10255 to anyone (CVE-2025-46599); use v1.32.4+k3s1 or later',
    ],
    [
      'v1.32.3+k3s1',
      'opens the read-only kubelet port 10255 to anyone (CVE-2025-46599); use v1.32.4+k3s1 or later',
    ],
    ['v1.29.1+k3s2', 'is older than v1.32.4+k3s1, the oldest version that Drover installs'],
  ])('rejects the k3s version %s', (version, reason) => {
    expect(specErrorsOf(validSpecReplacing('v1.36.2+k3s1', version))).toContain(`2:8 k3s.version: ${reason}`)
  })

  it('reports a missing k3s version', () =>
    expect(specErrorsOf(validSpecReplacing('version: v1.36.2+k3s1, ', ''))).toEqual([
      '2:1 k3s.version: is missing: add version: stable',
    ]))
  it('accepts v1.32.4, the oldest supported version', () =>
    expect(specErrorsOf(validSpecReplacing('v1.36.2+k3s1', 'v1.32.4+k3s1'))).toEqual([]))
})
