import { describe, expect, it } from 'vitest'
import { requiredK3sPorts } from '../required-ports.ts'
import { parseK3sVersionOutput } from './programs.ts'

describe('parseK3sVersionOutput', () => {
  it.each([
    ['k3s version v1.36.2+k3s1 (af977adf)\ngo version go1.26.8\n', 'v1.36.2+k3s1'],
    ['time="x" level=info msg="noise"\nk3s version v1.31.4-rc1+k3s1 (abc)\r\n', 'v1.31.4-rc1+k3s1'],
    ['k3s version v1.36.2+k3s1', 'v1.36.2+k3s1'],
    ['k3s version dirty', null],
    ['<html>v1.36.2+k3s1</html>', null],
    ['', null],
  ])('extracts the k3s version, if any, from %j', (output, version) => {
    expect(parseK3sVersionOutput(output)).toBe(version)
  })
})

describe('requiredK3sPorts', () => {
  it("the required k3s ports omit those that the config overrides or the role doesn't use", () => {
    expect(requiredK3sPorts('server', [])).toContain(6443)
    expect(requiredK3sPorts('server', ['https-listen-port', 'lb-server-port'])).not.toContain(6443)
    expect(requiredK3sPorts('agent', ['lb-server-port'])).not.toContain(6444)
    expect(requiredK3sPorts('agent', [])).not.toContain(6443)
  })
})
