import type { Host } from '../host.ts'

/** A test package. Each file's text gets the version appended, so that every version differs. */
export type TestDeb = {
  readonly name: string
  readonly version: number
  readonly suite?: 'lab' | 'lab-security'
  readonly depends?: string
  /** Shell lines for its postinst. */
  readonly postinst?: string
  /** Shell lines that add files, run in the package's root. */
  readonly build?: string
}

const APT_REPOSITORY = '/srv/apt'

const buildDeb = async (host: Host, deb: TestDeb): Promise<void> => {
  const { name, version, suite = 'lab', depends, postinst = '', build = '' } = deb
  const root = `/root/build/${name}-${String(version)}`
  const control = [
    `Package: ${name}`,
    `Version: ${String(version)}`,
    'Architecture: all',
    'Maintainer: Drover tests <root@localhost>',
    ...(depends === undefined ? [] : [`Depends: ${depends}`]),
    'Description: test package',
  ]
  await host.writeFile(`${root}/DEBIAN/control`, `${control.join('\n')}\n`)
  await host.writeFile(`${root}/DEBIAN/postinst`, `#!/bin/sh\nset -e\n${postinst}\n`, 0o755)
  await host.must(`cd ${root}; chmod 755 . DEBIAN; ${build}
    mkdir -p ${APT_REPOSITORY}/${suite}; dpkg-deb -Znone --build . ${APT_REPOSITORY}/${suite}`)
}

const INDEX_SUITES = `cd ${APT_REPOSITORY}
  for suite in lab lab-security; do
    mkdir -p $suite; cd $suite; : >Packages
    for deb in *.deb; do
      [ -f $deb ] || continue
      dpkg-deb --field $deb >>Packages
      printf 'Filename: %s\\nSize: %s\\nSHA256: %s\\n\\n' ./$deb $(stat -c %s $deb) $(sha256sum $deb | cut -c-64) >>Packages
    done
    printf 'Suite: %s\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' $suite "$(date -Ru)" $(sha256sum Packages | cut -c-64) $(stat -c %s Packages) >Release
    cd ..
  done`

/** Builds packages on a host, and adds them to its local repository. */
export const publishDebs = async (host: Host, debs: readonly TestDeb[]): Promise<void> => {
  for (const deb of debs) await buildDeb(host, deb)
  await host.must(INDEX_SUITES)
}

/** Makes these suites of the local repository the host's only apt sources. */
export const useLocalAptSuites = async (host: Host, suites: readonly string[]): Promise<void> => {
  await host.must('rm -f /etc/apt/sources.list.d/*')
  const lines = suites.map((suite) => `deb [trusted=yes] file:${APT_REPOSITORY}/${suite} ./\n`)
  await host.writeFile('/etc/apt/sources.list', lines.join(''))
}

const RPM_REPOSITORY = '/srv/rpm'

/** Makes a local repository the only source of Debian's dnf. */
export const useLocalDnfRepository = async (host: Host): Promise<void> => {
  await host.writeFile('/etc/rpm/macros', '%_dbpath /var/lib/rpm\n')
  await host.writeFile('/etc/dnf/vars/releasever', '9\n')
  await host.writeFile(
    '/etc/yum.repos.d/lab.repo',
    `[lab]\nname=lab\nbaseurl=file://${RPM_REPOSITORY}\ngpgcheck=0\n`,
  )
}

const advisoryFor = (name: string, version: string): string =>
  `<update type="security" status="final" from="lab" version="1"><id>LAB-${name}</id><title>${name}</title><pkglist><collection><package name="${name}" epoch="0" version="${version}" release="1" arch="noarch"/></collection></pkglist></update>`

/** Builds rpms that each have a configuration file, and publishes them. `security` ones get an advisory. */
export const publishRpms = async (
  host: Host,
  version: string,
  { names, security = [] }: { readonly names: readonly string[]; readonly security?: readonly string[] },
): Promise<void> => {
  for (const name of names)
    await host.writeFile(
      `/root/specs/${name}.spec`,
      `Name: ${name}\nVersion: ${version}\nRelease: 1\nSummary: test\nLicense: MIT\nBuildArch: noarch\n%description\ntest\n%install\nmkdir -p %{buildroot}/etc\necho ${version} >%{buildroot}/etc/${name}.conf\n%files\n%config(noreplace) /etc/${name}.conf\n`,
    )
  const advisories = security.map((name) => advisoryFor(name, version)).join('')
  await host.writeFile('/root/updateinfo.xml', `<?xml version="1.0"?><updates>${advisories}</updates>\n`)
  await host.must(`rpmbuild --quiet -bb --define '_rpmdir ${RPM_REPOSITORY}' /root/specs/*.spec
    createrepo_c --quiet ${RPM_REPOSITORY}; modifyrepo_c /root/updateinfo.xml ${RPM_REPOSITORY}/repodata`)
}
