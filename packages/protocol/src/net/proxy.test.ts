import { describe, expect, it } from 'vitest'
import { parseProxy, proxySettingsFromEnv, proxyFor, formatProxyUrl } from './proxy.ts'

const BOTH = { http: 'http://plain.example:3128', https: 'http://proxy.example:3128' }

/** Returns the host name of the proxy for a URL, or `direct`. */
const proxyHostFor = (url: string, except = ''): string =>
  proxyFor(new URL(url), { ...BOTH, except })?.host ?? 'direct'

describe('proxySettingsFromEnv', () => {
  it('lower-case proxy variables take precedence, and ALL_PROXY is the fallback', () => {
    const typed = { HTTPS_PROXY: 'http://a', https_proxy: 'http://b', ALL_PROXY: 'http://c', no_proxy: 'x' }
    expect(proxySettingsFromEnv(typed)).toEqual({ http: 'http://c', https: 'http://b', except: 'x' })
    expect(proxySettingsFromEnv({})).toEqual({ http: '', https: '', except: '' })
  })
  it('an empty https_proxy means no proxy, even if HTTPS_PROXY is set', () =>
    expect(proxySettingsFromEnv({ https_proxy: '', HTTPS_PROXY: 'http://a' }).https).toBe(''))
})

describe('parseProxy', () => {
  it.each([
    ['http://proxy.example:3128', 'http://proxy.example:3128', null],
    ['proxy.example:3128/', 'http://proxy.example:3128', null],
    ['proxy.example', 'http://proxy.example:1080', null],
    ['HTTPS://proxy.example', 'https://proxy.example:443', null],
    ['http://[2001:db8::1]:3128', 'http://[2001:db8::1]:3128', null],
    ['http://anna:pa%40ss@proxy.example:3128', 'http://proxy.example:3128', 'anna:pa@ss'],
    ['http://anna:50%@proxy.example:3128', 'http://proxy.example:3128', 'anna:50%'],
  ])('the proxy URL %s is parsed, and displayed without credentials', (text, shown, login) => {
    const proxy = parseProxy(text)
    expect(proxy && [formatProxyUrl(proxy), proxy.login]).toEqual([shown, login])
  })
  it.each(['', 'socks5://proxy.example:1080', 'http://proxy.example:99999', 'http://a b', 'http://a/b'])(
    'parseProxy rejects the invalid or unsupported proxy URL %s',
    (text) => expect(parseProxy(text)).toBeNull(),
  )
})

describe('proxyFor', () => {
  it("proxyFor chooses the HTTP or HTTPS proxy by the URL's protocol", () =>
    expect([proxyHostFor('https://k3s.example/a'), proxyHostFor('http://k3s.example/a')]).toEqual([
      'proxy.example',
      'plain.example',
    ]))

  it.each([
    ['k3s.example', 'https://k3s.example:8443', 'direct'],
    ['a.example, K3S.example', 'https://k3s.example', 'direct'],
    ['.example', 'https://k3s.example', 'direct'],
    ['*.example', 'https://k3s.example', 'direct'],
    ['example', 'https://k3s.example', 'direct'],
    ['s.example', 'https://k3s.example', 'proxy.example'],
    ['*', 'https://k3s.example', 'direct'],
    ['k3s.example:8443', 'https://k3s.example:8443', 'direct'],
    ['k3s.example:8443', 'https://k3s.example', 'proxy.example'],
    ['k3s.example:443', 'https://k3s.example', 'direct'],
    ['10.0.0.11', 'https://10.0.0.11:8443', 'direct'],
    ['10.0.0.11:8443', 'https://10.0.0.11:8443', 'direct'],
    ['10.0.0.0/8 192.168.0.0/16', 'https://192.168.3.4', 'direct'],
    ['10.0.0.0/8', 'https://11.0.0.1', 'proxy.example'],
    ['10.0.0.0/8', 'https://10.example', 'proxy.example'],
    ['0.0.11', 'https://10.0.0.11', 'proxy.example'],
    ['fd00::/8', 'https://[fd00::11]:8443', 'direct'],
    ['fd00:0:0::11', 'https://[fd00::11]:8443', 'direct'],
    ['[fd00::11]:8443', 'https://[fd00::11]:8443', 'direct'],
    ['', 'https://127.0.0.1:8443', 'direct'],
    ['', 'https://[::1]:8443', 'direct'],
    ['', 'https://localhost:8443', 'direct'],
  ])('with NO_PROXY=%s, proxyFor(%s) chooses: %s', (except, url, way) =>
    expect(proxyHostFor(url, except)).toBe(way),
  )

  it('proxyFor rejects a SOCKS proxy without leaking its credentials in the error', () => {
    const socks = { ...BOTH, https: 'socks5://anna:secret@proxy.example', except: '' }
    expect(() => proxyFor(new URL('https://k3s.example'), socks)).toThrow(/^HTTPS_PROXY must be .*3128$/)
  })
})
