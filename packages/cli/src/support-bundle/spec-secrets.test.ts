import type { ClusterSpec } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { maskSpec, secretsOfSpec } from './spec-secrets.ts'

it("masks a secret in one host's options", () => {
  const nodes = { one: { options: { 'kubelet-arg': ['some-token=planted-value'] } } }
  const spec = buildSpec({ nodes } as Partial<ClusterSpec>)
  expect(JSON.stringify(maskSpec(spec))).toContain('some-token=[secret]')
  expect(secretsOfSpec(spec)).toEqual(['planted-value'])
})
