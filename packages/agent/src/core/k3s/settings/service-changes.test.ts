import { describe, expect, it } from 'vitest'
import { stripK3sFlagVariables } from './service-changes.ts'

describe('stripK3sFlagVariables', () => {
  it('stripK3sFlagVariables removes k3s settings from an env file and keeps proxy variables', () => {
    const text =
      "K3S_TOKEN='K10abc::server:secret'\nK3S_URL='https://10.0.0.11:6443'\nHTTP_PROXY='http://p:3128'\n"
    expect(stripK3sFlagVariables(text)).toBe("HTTP_PROXY='http://p:3128'\n")
  })

  it('stripK3sFlagVariables keeps a K3S_ variable that has no matching k3s flag', () => {
    expect(stripK3sFlagVariables("K3S_DEBUG=true\nK3S_FUTURE='1'\n")).toBe("K3S_FUTURE='1'\n")
  })

  it('stripK3sFlagVariables returns null for an env file with only k3s settings or comments', () => {
    for (const text of ['', "K3S_TOKEN='secret'\n", "# mine\nexport K3S_URL='https://a:6443'\n"])
      expect(stripK3sFlagVariables(text)).toBeNull()
  })
})
