import { expect, it } from 'vitest'
import { parseProxyFile } from './proxy-file.ts'

it('parses proxy variables with quotes, spaces and export, and ignores other lines', () => {
  const text = `# of the office
HTTPS_PROXY=http://anna:a=b@proxy.example:3128
export http_proxy = "http://plain.example:3128"
  NO_PROXY='10.0.0.0/8, .example'\r
what is this`
  expect(parseProxyFile(text)).toEqual({
    https: 'http://anna:a=b@proxy.example:3128',
    http: 'http://plain.example:3128',
    except: '10.0.0.0/8, .example',
  })
  expect(parseProxyFile('')).toEqual({ https: '', http: '', except: '' })
})
