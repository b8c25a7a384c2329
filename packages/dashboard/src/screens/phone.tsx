import { useMemo, useState } from 'preact/hooks'
import type { RouteResponse } from '@drover/protocol/routes'
import { formatDateTime } from '../format.ts'
import { usePage } from '../live/page-context.ts'
import { useModule } from '../on-demand/use-module.ts'
import { ActionButton } from '../parts/action-button.tsx'
import { CopyableCommand } from '../parts/text.tsx'
import { StatusHeadline } from '../parts/headline.tsx'

const QrCode = ({ text }: { readonly text: string }) => {
  const module = useModule(() => import('../on-demand/qr-code.ts'))
  const code = useMemo(() => module?.drawQrCode(text), [module, text])
  return (
    code && (
      <svg
        class="qr"
        role="img"
        aria-label="QR code of the link"
        viewBox={`0 0 ${String(code.size)} ${String(code.size)}`}
      >
        <path d={code.path} />
      </svg>
    )
  )
}

/**
 * Returns a sign-in URL that another device can reach. It uses this page's address, unless the page was
 * opened on a loopback address, such as through a tunnel.
 */
const reachableUrl = (advertised: string): string =>
  /^(?:localhost$|127\.|\[::1\])/.test(location.hostname)
    ? advertised
    : `${location.origin}/sign-in${new URL(advertised).hash}`

/** The screen that creates a single-use sign-in link for another device. */
export const PhoneScreen = () => {
  const { session, now } = usePage()
  const [link, setLink] = useState<RouteResponse<'session.link'> | null>(null)
  if (session.wall) return <StatusHeadline sentence="A wall display can't sign in other devices." />
  const terms = `The device is signed in as ${session.who} until ${formatDateTime(session.endsAt, now)} at the latest, like this browser.`
  if (link === null || link.expiresAt <= now)
    return (
      <StatusHeadline
        sentence={link === null ? 'Sign in on a phone or another computer.' : 'The link has expired.'}
        lines={[terms]}
      >
        <p class="does">
          <ActionButton first route="session.link" request={{ body: {} }} onDone={setLink}>
            Create a link
          </ActionButton>
        </p>
      </StatusHeadline>
    )
  const url = link.trustedUrl ?? reachableUrl(link.url)
  return (
    <StatusHeadline
      sentence="Scan this code with the phone's camera."
      lines={[`The link works once, until ${formatDateTime(link.expiresAt, now)}. ${terms}`]}
    >
      <QrCode text={url} />
      <CopyableCommand text={url} />
      <p class="soft" hidden={link.trustedUrl !== undefined}>
        If the browser warns of the certificate, accept it only if its SHA-256 fingerprint is{' '}
        <code>{link.fingerprint}</code>
      </p>
    </StatusHeadline>
  )
}
