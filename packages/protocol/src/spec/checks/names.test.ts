import { specErrorsOf, validSpecReplacing, validSpecWithLine } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('names', () => {
  it.each(['..', '-x', 'ünï', 'x'.repeat(300), 'local', 'Prod'])('rejects the cluster name %s', (name) => {
    expect(specErrorsOf(validSpecReplacing('prod', `"${name}"`))[0]).toMatch(/^1:1 cluster: /)
  })

  it.each([
    ['localhost', 'means a different machine on every machine'],
    ['127.0.0.1', "can't be reached from other machines"],
    ['169.254.169.254', "can't be reached from other machines"],
    ['0.0.0.0', "can't be reached from other machines"],
    ['"::1"', 'must be a hostname or an address, without scheme and port'],
    ['"fe80::1"', "can't be reached from other machines"],
    ['10.0.0.11:6443', 'must not have a port: the API is always on 6443'],
    ['10.0.0.300', "isn't an address"],
    ['a..b', 'must be a hostname or an address'],
    ['"https://10.0.0.11"', 'must be a hostname or an address, without scheme and port'],
    ['"user@10.0.0.11"', 'must be a hostname or an address, without scheme and port'],
    ['"file:/etc/passwd"', 'must be a hostname or an address, without scheme and port'],
  ])('rejects the API endpoint %s', (endpoint, reason) => {
    expect(specErrorsOf(validSpecReplacing('apiEndpoint: 10.0.0.11', `apiEndpoint: ${endpoint}`))).toEqual([
      `7:1 apiEndpoint: ${reason}`,
    ])
  })

  it('accepts local names and addresses in tlsSans, but no malformed ones', () => {
    expect(specErrorsOf(validSpecWithLine('tlsSans: [localhost, a.localhost, 127.0.0.1, "::1"]'))).toEqual([])
    expect(specErrorsOf(validSpecWithLine('tlsSans: [ok.example.org, 10.0.0.300]'))).toEqual([
      "9:27 tlsSans.1: isn't an address",
    ])
  })
})
