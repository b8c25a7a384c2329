import { missingLabRequirements } from './requirements.ts'

/**
 * Returns true, and prints the reason, if this machine can't run lab tests. Throws instead when `CI` is set,
 * so that CI never skips them silently.
 */
export function skipOrFail(): boolean {
  const missing = missingLabRequirements()
  if (missing.length === 0) return false
  const lines = missing.map(({ what, how }) => `  ${what}: ${how}`)
  const message = `no lab on this machine, it lacks:\n${lines.join('\n')}`
  if ((process.env['CI'] ?? '') !== '') throw new Error(message)
  process.stderr.write(`\nSKIPPED: ${message}\n`)
  return true
}
