import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('versions', () => {
  const tag = 'must be stable, latest, a line such as 1.36, or a complete release tag such as v1.36.2+k3s1'
  it.each([
    ['newest', tag],
    ['testing', tag],
    ['v1.36.2+rke2r1', tag],
    [
      'v1.27.16+k3s1',
      'is too old: a new cluster needs v1.32.4+k3s1 or later, and a running one v1.28 or later',
    ],
  ])('rejects the k3s version %s', (version, reason) => {
    expect(specErrorsOf(validSpecReplacing('v1.36.2+k3s1', version))).toContain(`2:8 k3s.version: ${reason}`)
  })

  it('reports a missing k3s version', () =>
    expect(specErrorsOf(validSpecReplacing('version: v1.36.2+k3s1, ', ''))).toEqual([
      '2:1 k3s.version: is missing: add version: stable',
    ]))
  it('accepts v1.28.0, the oldest version of a running cluster', () =>
    expect(specErrorsOf(validSpecReplacing('v1.36.2+k3s1', 'v1.28.0+k3s1'))).toEqual([]))
})
