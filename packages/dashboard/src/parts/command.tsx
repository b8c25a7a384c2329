import { useState } from 'preact/hooks'

export const CopyableCommand = ({ text }: { readonly text: string }) => {
  const [copied, setCopied] = useState('')
  return (
    <div class="command">
      <code>{text}</code>
      <button
        aria-live="polite"
        onClick={() => void navigator.clipboard.writeText(text).then(() => setCopied(text))}
      >
        {copied === text ? 'Copied' : 'Copy'}
      </button>
    </div>
  )
}
