export const webSocketPort = 81

/** The size of every WebSocket message. */
export const message_bytes = 8_000

/** The size of a request over TCP. Its answer is a copy, followed by "here" or "gone". */
export const request_bytes = 64_000

/**
 * On $PORT, or 80, it answers requests over TCP, and datagrams with its hostname and the sender's address. It answers
 * WebSocket messages too. After SIGTERM it says so with each connection's last answer, and exits when nobody is left.
 * In Perl, which every Debian has and which starts in a tenth of the time that Node.js takes: hundreds start in a run.
 */
const script = String.raw`
  use IO::Socket::INET; use IO::Select;
  my $ending; $SIG{TERM} = sub { $ending = time }; $SIG{PIPE} = "IGNORE";
  my $port = $ENV{PORT} || 80;
  my $udp = IO::Socket::INET->new(LocalPort => $port, Proto => "udp") or die $!;
  my $upgrades = IO::Socket::INET->new(LocalPort => ${webSocketPort}, Listen => 128, ReuseAddr => 1) or die $!;
  my $plain = IO::Socket::INET->new(LocalPort => $port, Listen => 128, ReuseAddr => 1) or die $!;
  my $open = IO::Select->new($udp, $upgrades, $plain);
  # What each client has sent and is not answered yet.
  my %unread;

  # Both return whether the connection stays open.
  sub request {
    my ($client, $data, $last) = @_;
    $unread{$client} .= $data;
    return 1 if length($unread{$client}) < ${request_bytes};
    return $client->print(delete($unread{$client}) . ($last ? "gone" : "here")) && !$last;
  }

  sub webSocket {
    my ($client, $data, $last) = @_;
    $unread{$client} .= $data;
    if ($unread{$client} =~ /^GET .*Sec-WebSocket-Key: ([\w+\/=]+).*\r\n\r\n/s) {
      my $digest = qx(printf %s $1'258EAFA5-E914-47DA-95CA-C5AB0DC85B11' | sha1sum);
      my $accept = substr(pack("u", pack("H40", $digest)), 1, 27);
      $accept =~ tr|\x60!-_|A-Za-z0-9+/|;
      $unread{$client} = "";
      my $head = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n";
      return syswrite($client, $head . "Sec-WebSocket-Accept: $accept=\r\n\r\n");
    }
    return 1 if length($unread{$client}) < 8 + ${message_bytes};
    $unread{$client} = "";
    my $answer = pack("CCn", 0x82, 126, ${message_bytes}) . "x" x ${message_bytes};
    return syswrite($client, $answer . ($last ? pack("CCn", 0x88, 2, 1001) : "")) && !$last;
  }

  while (1) {
    my @ready = $open->can_read(1);
    for my $one (@ready) {
      if ($one == $udp) { $udp->send("$ENV{HOSTNAME} " . $udp->peerhost) if $udp->recv(my $datagram, 4096); next }
      if ($one == $plain || $one == $upgrades) {
        my $client = $one->accept or next;
        $open->add($client);
        # Room for a whole answer, so that a lost client does not block the others.
        $client->sockopt(SO_SNDBUF, 3 * ${request_bytes});
        next;
      }
      # The signal may come at any moment.
      my $last = $ending;
      if (sysread($one, my $data, 65536)) {
        next if $one->sockport == ${webSocketPort} ? webSocket($one, $data, $last) : request($one, $data, $last);
      }
      delete $unread{$one}; $open->remove($one); close $one;
    }
    # Some may be connected and not taken yet.
    exit if $ending && time > $ending && $open->count == 3 && !grep { $_ != $udp } @ready;
  }`

/** The server as a container's command. The container has the host's root at /host. */
export const serverCommand: ReadonlyArray<string> = ["chroot", "/host", "/usr/bin/perl", "-e", script]
