import { expect, it } from 'vitest'
import { K3sConfigSchema, renderK3sConfig, restartRelevantConfig, withoutJoinSettings } from './config.ts'

it('the k3s config schema accepts a one-letter key, such as `v` for the log level', () => {
  expect(K3sConfigSchema.safeParse({ v: 2 }).success).toBe(true)
  expect(K3sConfigSchema.safeParse({ '-v': 2 }).success).toBe(false)
})

it("changing labels, taints or the server URL in the k3s config doesn't require a restart", () => {
  const marks = { 'node-label': ['tier=web', 'disk=ssd'], 'node-taint': ['own=:NoSchedule'] }
  const text = renderK3sConfig({ debug: true, server: 'https://10.0.0.11:6443', ...marks, v: 2 })
  expect(restartRelevantConfig(text)).toBe(renderK3sConfig({ debug: true, v: 2 }))
  expect(withoutJoinSettings(text)).toBe(renderK3sConfig({ debug: true, ...marks, v: 2 }))
})
