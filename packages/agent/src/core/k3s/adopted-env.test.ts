import { describe, expect, it } from 'vitest'
import { withoutSettings } from './adopted-env.ts'

describe('the environment file of a k3s that is taken over', () => {
  it('keeps proxies and what containerd reads, without the settings of k3s', () => {
    const text =
      "K3S_TOKEN='K10abc::server:secret'\nK3S_URL='https://10.0.0.11:6443'\nHTTP_PROXY='http://p:3128'\n"
    expect(withoutSettings(text)).toBe("HTTP_PROXY='http://p:3128'\n")
  })

  it('keeps a K3S_ variable that no flag stands for', () => {
    expect(withoutSettings("K3S_DEBUG=true\nK3S_FUTURE='1'\n")).toBe("K3S_FUTURE='1'\n")
  })

  it('is needed no more where only settings of k3s, or comments, were in it', () => {
    for (const text of ['', "K3S_TOKEN='secret'\n", "# mine\nexport K3S_URL='https://a:6443'\n"])
      expect(withoutSettings(text)).toBeNull()
  })
})
