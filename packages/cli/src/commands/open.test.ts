import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const answers = {
  'POST /api/v1/session-links': {
    url: 'https://10.0.0.1:8443/sign-in#drvs1_a',
    expiresAt: 1,
    fingerprint: 'AB',
  },
}

it('`drover open --for --qr` asks for that lifetime, and keeps the QR code out of standard output', async () => {
  const { code, said, bodies } = await runCliCommand(['open', '--for', '7d', '--qr'], { answers })
  expect([code, bodies]).toEqual([0, [{ wall: false, forMinutes: 10_080 }]])
  expect(said.out).toMatch(/^https:\S+#drvs1_a\n$/)
  expect(said.err).toContain('▄▄▄▄▄')
})

it('`drover open --for` refuses more than 30 days', async () => {
  const { code, said } = await runCliCommand(['open', '--for', '31d'], { answers })
  expect([code, said.err]).toEqual([2, expect.stringContaining('30 days at most')])
})
