/** The part of the package that tutti uses. It has no types of its own. */
declare module 'noise-handshake' {
  export default class Noise {
    constructor(pattern: 'IK', isInitiator: boolean, keys: { readonly publicKey: Uint8Array; readonly secretKey: Uint8Array })
    /** The static key of the other side. */
    readonly rs: Uint8Array
    /** The keys for sending and receiving, and the hash of the handshake. They exist once it is complete. */
    readonly tx: Uint8Array
    readonly rx: Uint8Array
    readonly hash: Uint8Array
    initialise(prologue: Uint8Array, remoteKey?: Uint8Array): void
    send(): Uint8Array
    recv(message: Uint8Array): Uint8Array
  }
}
