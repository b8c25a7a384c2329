import { expect, it } from 'vitest'
import { askDatabaseUrl, askKek } from './read-secrets.ts'

const URL = 'postgres://drover:s3cret@127.0.0.1/drover?sslmode=require'

const piped = (input: string | Buffer) => ({
  dataDir: { root: '/nonexistent' },
  askSecret: async () => null,
  readInput: async () => Buffer.from(input),
})

it.each([
  `${URL}\r\n`,
  `\uFEFF${URL}\r\n`,
  `# production\nexport DROVER_DATABASE_URL="${URL}"\n`,
  `{\n  "url": "${URL}"\n}\n`,
])('reads the database URL from %j', async (input) => {
  expect(await askDatabaseUrl('-', piped(input))).toBe(URL)
})

it("refuses a URL that isn't UTF-8", async () => {
  const input = piped(Buffer.from(URL.replace('s3cret', 'sécret'), 'latin1'))
  await expect(askDatabaseUrl('-', input)).rejects.toThrow("standard input isn't UTF-8 text")
})

it('refuses a secret as an argument without repeating it, and says what is missing', async () => {
  await expect(askDatabaseUrl(URL, piped(''))).rejects.toThrow(
    /^--database-url-file takes a file(?!.*s3cret)/,
  )
  await expect(askDatabaseUrl(undefined, piped(''))).rejects.toThrow('--database-url-file FILE')
  await expect(askKek(undefined, piped(''))).rejects.toThrow('--kek-file FILE')
  await expect(askKek('-', piped('AGE-SECRET-KEY-1'))).rejects.toThrow('64 hexadecimal digits')
})
