import { describe, expect, it } from 'vitest'
import { readAgentSettings, readEndpoints, RELEASE_BASE } from './agent-settings.ts'

describe('parseAgentSettings', () => {
  it('parses the coordinator URLs, TLS pin and release URL', () => {
    const text =
      '{"urls":["https://c:8443"],"key":"drvk1_x","pin":"sha256//abc=","releaseBase":"http://mirror/k3s/"}'
    expect(readAgentSettings(text)).toEqual({
      releaseBase: 'http://mirror/k3s',
      coordinators: ['https://c:8443'],
      pin: 'abc=',
    })
  })

  it('defaults to the official k3s release URL', () => {
    expect(readAgentSettings('{}')).toEqual({ releaseBase: RELEASE_BASE, coordinators: [], pin: null })
  })

  it.each(['', 'null', '{"urls":["ftp://x"]}', '{"releaseBase":"file:///etc"}'])('rejects the invalid settings %j', (text) => {
    expect(readAgentSettings(text)).toBeNull()
  })
})

describe('parseCoordinatorEndpoints', () => {
  it('returns the coordinator URLs stored in the enrolment record', () => {
    expect(readEndpoints('{"nodeId":"h","endpoints":["https://a:8443"]}')).toEqual(['https://a:8443'])
    expect(readEndpoints('')).toEqual([])
  })
})
