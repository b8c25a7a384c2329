import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { Site } from './site.ts'

/** Debian's packages of these names have them. */
export const hasRegistryTools = (): boolean =>
  ['docker-registry', 'skopeo', 'openssl', 'perl'].every(
    (tool) => spawnSync('sh', ['-c', `command -v ${tool}`]).status === 0,
  )

export const REGISTRY_USER = 'puller'

export type PrivateRegistry = {
  /** The host and port, as in image names. */
  readonly name: string
  readonly setPassword: (password: string) => Promise<void>
  readonly push: (archive: string, image: string, password: string) => Promise<void>
}

/** Writes `ca.crt`, and a certificate that it has signed for the address, into the folder. */
const makeCertificates = (folder: string, address: string): void => {
  const request = (name: string, ...args: readonly string[]): Buffer =>
    execFileSync(
      'openssl',
      [
        ...'req -x509 -nodes -days 2 -newkey ec -pkeyopt ec_paramgen_curve:P-256'.split(' '),
        ...`-subj /CN=${name} -keyout ${name}.key -out ${name}.crt`.split(' '),
        ...args,
      ],
      { cwd: folder, stdio: 'pipe' },
    )
  request('ca')
  request('registry', '-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', `subjectAltName=IP:${address}`)
}

const CONFIG = JSON.stringify({
  version: '0.1',
  storage: { filesystem: { rootdirectory: '/srv/registry' } },
  http: { addr: ':5000', tls: { certificate: '/srv/registry.crt', key: '/srv/registry.key' } },
  auth: { htpasswd: { realm: 'lab', path: '/srv/htpasswd' } },
})

/** Runs docker-registry on a lab host, with a password. Its CA is `ca.crt` in the admin's directory. */
export const startPrivateRegistry = async (site: Site, host: Host): Promise<PrivateRegistry> => {
  const name = `${host.address}:5000`
  const program = execFileSync('sh', ['-c', 'command -v docker-registry'], { encoding: 'utf8' }).trim()
  makeCertificates(site.adminDir, host.address)
  await host.writeFile('/srv/docker-registry', readFileSync(program), 0o755)
  await host.writeFile('/srv/config.yml', CONFIG)
  for (const file of ['registry.crt', 'registry.key'])
    await host.writeFile(`/srv/${file}`, readFileSync(join(site.adminDir, file)), 0o600)
  await host.must('systemd-run --unit registry /srv/docker-registry serve /srv/config.yml')
  await until('the registry', async () =>
    (await host.journal('registry')).includes('listening on') ? true : null,
  )
  return {
    name,
    setPassword: async (password) => {
      const bcrypt = 'print crypt($ARGV[0], q{$2b$05$} . "a" x 21 . "e")'
      const hash = execFileSync('perl', ['-e', bcrypt, password], { encoding: 'utf8' })
      await host.writeFile('/srv/htpasswd', `${REGISTRY_USER}:${hash}\n`, 0o600)
    },
    push: async (archive, image, password) => {
      const options = ['--insecure-policy', '--dest-creds', `${REGISTRY_USER}:${password}`]
      const { code, stderr } = await site.lab.admin.exec(
        ['skopeo', 'copy', ...options, `docker-archive:${archive}`, `docker://${name}/${image}`],
        { env: { SSL_CERT_FILE: join(site.adminDir, 'ca.crt') } },
      )
      if (code !== 0) throw new Error(stderr)
    },
  }
}
