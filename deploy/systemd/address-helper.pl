#!/usr/bin/perl
# Gives this machine the floating addresses that its proxy holds, and announces them. docs/addresses.md explains it.
#
# This is the only process with CAP_NET_ADMIN and CAP_NET_RAW, so it is small: it reads no file, starts no program but
# nft, and talks to the kernel and to one proxy. An address lasts for LIFETIME unless it is renewed, so the kernel removes it if
# this process dies or hangs. Perl, because Node.js has no raw sockets, and Debian always has perl-base.
#
# usage: address-helper.pl <path of its socket>
#
# The proxy sends one line at least every SILENCE, with all its addresses:
#   <number> <ip>/<prefix> <interface> <mode> <round> <machine>;...
# A last item "patience <milliseconds>" allows a longer silence while its connection is open: the other proxies wait so long, too.
# modes:
#   watch   say whether the machine could have it
#   check   hold it, unless another machine answers
#   hold    have it and announce it, again in each new round. <machine> is 0.0.0.0, or the own address of a machine that
#           still has connections to the floating one: it gets their packets
#   share   hold it, and get ready to finish. Announcements wait for HANDOVER
#   finish  have it for the present connections alone, and let neighbours hear nothing of it
# The answer is <number>+ <ip> <state>;... with the states free, held, shared:<own address of this machine>, checking,
# taken, absent, down, owned and failed, some with a detail behind a colon. Behind free and checking this is the last problem,
# behind held another machine that uses the address, too. The helper of version 0.1.0 sends no plus.
# Two more items list the addresses on whose interface this helper hears another one, or none: greeted <ip>,...;ungreeted <ip>,...
use strict;
use warnings;
use Errno qw(EEXIST EINTR EPERM);
use IPC::Open2;
use POSIX ();
use Socket qw(:DEFAULT inet_ntop inet_pton);

use constant {
    LIFETIME      => 3,       # seconds that the kernel keeps an address without a renewal
    RENEWAL       => 1,
    SILENCE       => 0.5,     # without a line for so long, the proxy hangs or is gone
    MAX_PATIENCE  => 2.5,
    CHECKS        => 3,
    CHECK_GAP     => 0.12,
    TRY_AGAIN     => 3,       # seconds until an address that could not be had is tried again
    CALM          => 1,       # after an address has moved, its last holder may be heard for so long
    RIVALRY       => 15,      # seconds for which the helper mentions another machine that uses an address of this one
    FORGOTTEN     => 12,      # seconds until its last problem is not mentioned any more
    RULES         => 2,       # seconds that nft may take; the last holder serves meanwhile
    HANDOVER      => 5,       # seconds within which the next holder announces an address that is shared
    FIRST_GAP     => 0.02,    # between two announcements; doubles up to LAST_GAP
    LAST_GAP      => 10,
    GREETING      => 0.5,     # between two greetings to the other helpers
    GREETED       => 1.7,     # seconds for which one counts
    MAX_LINE      => 16384,
    MAX_ADDRESSES => 64,
    AF_NETLINK    => 16,
    AF_PACKET     => 17,
    ETH_ARP       => 0x0806,
    ETH_IPV6      => 0x86dd,
    ETH_GREETING  => 0x88b5,  # IEEE 802 leaves it to local use
};
# From linux/rtnetlink.h, linux/if_addr.h and linux/sockios.h.
use constant { NEWADDR => 20, DELADDR => 21, GETADDR => 22, REQUEST_ACK => 5, REPLACE => 0x100, DUMP => 0x300, CREATE_NEW => 0x600 };
# From linux/if_link.h, linux/ip.h, linux/sock_diag.h and linux/inet_diag.h.
use constant { SETLINK => 19, AF_SPEC => 26, INET_CONF => 1, PROMOTE_SECONDARIES => 20 };
use constant { SOCK_DIAG => 4, GET_SOCKETS => 20, DESTROY_SOCKET => 21, TCP => 6, CONNECTED => 0xb3a };
use constant { IFA_ADDRESS => 1, IFA_LOCAL => 2, IFA_CACHEINFO => 6 };
use constant { NODAD => 0x02, DEPRECATED => 0x20, TENTATIVE => 0x40, PERMANENT => 0x80 };
use constant { LOAD => 0x20, LOAD_BYTE => 0x30, EQUAL => 0x15, RETURN => 0x06, ATTACH_FILTER => 26 };
use constant { GET_INDEX => 0x8933, GET_MAC => 0x8927, GET_FLAGS => 0x8913, UP_AND_RUNNING => 0x41 };

my $path = shift // die "usage: address-helper.pl <path of its socket>\n";
my $ticks = POSIX::sysconf(POSIX::_SC_CLK_TCK());
my %known;                    # by ip: what the proxy wants, and what was done
my ($proxy, $read, $heard) = (undef, '', 0);
my $patience = SILENCE;
my $guest;                    # a connection that has said nothing yet
my $sent = 0;
# Rules last as long as the nft process that made them, so none stays if this process dies.
my ($nft, $to_nft, $from_nft, $rules) = (undef, undef, undef, '');
my $killed;                   # an nft that has not ended yet
my $table = "hotspare_$$";
our $waits = 0;               # for nft

socket(my $control, AF_INET, SOCK_DGRAM, 0) or die "no socket: $!\n";
socket(my $kernel, AF_NETLINK, SOCK_RAW, 0) or die "no netlink socket: $!\n";
# Without a protocol it receives nothing.
socket(my $wire, AF_PACKET, SOCK_RAW, 0) or die "no raw socket, which needs CAP_NET_RAW: $!\n";
socket(my $greetings, AF_PACKET, SOCK_DGRAM, unpack 'S', pack 'n', ETH_GREETING) or die "no socket: $!\n";
die "$path is already in use by another address helper. Stop that one first\n" if is_used();
unlink $path if -S $path;
umask 0117;
socket(my $listener, AF_UNIX, SOCK_STREAM, 0) or die "no socket: $!\n";
bind($listener, pack_sockaddr_un($path)) && listen($listener, 1) or die "cannot listen at $path: $!\n";
my $own_socket = identity();
# Shows before an address has to move. No interface has the number 0, so this removes nothing.
my $is_powerless = acknowledge(DELADDR, 0, pack 'CCCCL', AF_INET, 0, 0, 0, 0) == EPERM;

my $stops = 0;
$SIG{$_} = sub { $stops = 1 } for qw(TERM INT);
$SIG{PIPE} = 'IGNORE';
serve() until $stops;
# The next helper goes on with the addresses of a proxy that lives, so that a restart breaks no connection.
unless (is_proxy_there()) { drop($_) for values %known }
end_rules();
unlink $path if identity() eq $own_socket;

# Elapsed time, which no change of the wall clock affects.
sub now { return (POSIX::times())[0] / $ticks }

# A queue that is full (EAGAIN) belongs to a helper that hangs.
sub is_used {
    socket(my $trial, AF_UNIX, SOCK_STREAM, 0) or die "no socket: $!\n";
    fcntl $trial, POSIX::F_SETFL(), POSIX::O_NONBLOCK();
    return connect($trial, pack_sockaddr_un($path)) || $!{EAGAIN};
}

# Says which file the path leads to, because another helper may have replaced it.
sub identity { return join ' ', (stat $path)[0, 1] }

sub serve {
    my $due = now() + 1;
    for my $address (values %known) {
        $_ < $due and $due = $_ for grep { defined } @$address{qw(renewal announcement checking)};
    }
    my $wait = $due - now();
    my $ready = '';
    vec($ready, fileno $_, 1) = 1 for grep { defined } $listener, $proxy, $guest, $greetings, map { $_->{ear} } values %known;
    my $found = select($ready, undef, undef, $wait > 0 ? $wait : 0);
    return if $found < 0;
    hear_greetings() if vec($ready, fileno $greetings, 1);
    if (vec($ready, fileno $listener, 1)) { welcome() }
    elsif (defined $guest && vec($ready, fileno $guest, 1)) { admit() }
    elsif (defined $proxy && vec($ready, fileno $proxy, 1)) { hear() }
    for my $address (values %known) {
        listen_to($address) if defined $address->{ear} && vec($ready, fileno $address->{ear}, 1);
    }
    if (is_silent()) {
        warn "the proxy is silent, so this machine gives up its floating addresses\n" if grep { $_->{held} } values %known;
        lapse($_) for values %known;
        end_rules();
    }
    work($_) for values %known;
}

# The helper removes the address of a silent proxy, and keeps its connections in case the proxy goes on. If the watchdog kills
# the proxy, the kernel can send no reset without the address. So the helper resets them once another machine has announced it.
sub lapse {
    my ($address) = @_;
    my $ear = $address->{ear};
    $address->{lapsed} ||= $address->{held};
    drop($address);
    return unless $address->{lapsed};
    $address->{ear} = $ear;
    # After a handover the next holder passes their packets on, so they may still finish.
    my $is_handed_over = $address->{mode} =~ /share|finish/;
    give_up($address) if $address->{has_moved} && !$is_handed_over && now() - $heard > MAX_PATIENCE;
}

# The kernel sends resets only from an address that it has. So the helper adds a removed address again for this
# moment, and does not announce it.
sub give_up {
    my ($address) = @_;
    $address->{held} ||= !change(NEWADDR, CREATE_NEW, $address) if $address->{lapsed};
    delete @$address{qw(lapsed has_moved)};
    reset_connections($address) if $address->{held};
    drop($address);
}

sub is_silent { return now() - $heard > (defined $proxy ? $patience : SILENCE) }

sub is_proxy_there {
    return 0 if !defined $proxy || is_silent();
    my $next = '';
    return defined recv($proxy, $next, 1, MSG_PEEK | MSG_DONTWAIT) ? length $next : $!{EAGAIN};
}

sub welcome {
    accept(my $client, $listener) or return;
    $guest = $client;
}

# A restarted proxy replaces its predecessor with its first line. Another helper only tries whether this one is there.
sub admit {
    my $first = '';
    recv $guest, $first, 1, MSG_PEEK;
    ($proxy, $read) = ($guest, '') if length $first;
    undef $guest;
}

sub hear {
    my ($number, $list) = newest_line() or return;
    my $asked = $list =~ s/;patience (\d{1,9})\z// ? $1 / 1000 : 0;
    $patience = $asked < SILENCE ? SILENCE : $asked > MAX_PATIENCE ? MAX_PATIENCE : $asked;
    want(split /;/, $list);
    # Afterwards, because the time for which this process itself was busy is no silence of the proxy.
    $heard = now();
    answer($number);
}

# The line before the newest one does not count.
sub newest_line {
    my $count = sysread($proxy, $read, MAX_LINE, length $read);
    return if !defined $count && $!{EINTR};
    if (!$count || length $read > 2 * MAX_LINE) { close $proxy; $proxy = undef; return }
    return $read =~ s/\A(?:.*\n)?(\d{1,15}) ?([^\n]*)\n([^\n]*)\z/$3/s ? ($1, $2) : ();
}

sub answer {
    my ($number) = @_;
    my $answer = join ';', map { "$_ " . state_of($known{$_}) } sort keys %known;
    my %lists;
    push @{ $lists{ is_greeted($known{$_}) ? 'greeted' : 'ungreeted' } }, $_ for grep { !defined fault($known{$_}) } sort keys %known;
    $answer .= ";$_ " . join ',', @{ $lists{$_} } for sort keys %lists;
    syswrite $proxy, "$number+ $answer\n" if defined $proxy;
}

# Waits for a handle, or a moment. On a busy machine the kernel takes up to a second to change rules. Without an answer the
# proxy would give its addresses up, and without a renewal they would end. What the proxy wants now it says again later.
sub attend {
    my ($handle) = @_;
    my $ready = '';
    vec($ready, fileno $_, 1) = 1 for grep { defined } $handle, $proxy, $greetings;
    return 0 if select($ready, undef, undef, FIRST_GAP) < 1;
    hear_greetings() if vec($ready, fileno $greetings, 1);
    if (defined $proxy && vec($ready, fileno $proxy, 1) && (my ($number) = newest_line())) {
        $heard = now();
        answer($number);
    }
    return defined $handle && vec($ready, fileno $handle, 1);
}

sub want {
    my %wanted;
    for my $item (@_[0 .. ($#_ < MAX_ADDRESSES ? $#_ : MAX_ADDRESSES - 1)]) {
        my ($ip, $prefix, $on, $mode, $round, $machine) =
            $item =~ m{\A([0-9a-f.:]+)/(\d{1,3}) ([\w.-]{1,15}) (watch|check|hold|share|finish) (\d{1,9}) ([0-9a-f.:]+)\z}
            or next;
        my $family = $ip =~ /:/ ? AF_INET6 : AF_INET;
        my $bytes = inet_pton($family, $ip) or next;
        # The other version would be no address in its rule.
        $machine = '0.0.0.0' unless inet_pton($family, $machine);
        $wanted{$ip} = {
            family => $family, bytes => $bytes, prefix => $prefix, on => $on, mode => $mode, round => $round, machine => $machine,
        };
    }
    for my $ip (keys %known) {
        my $new = $wanted{$ip};
        next if $new && $new->{on} eq $known{$ip}{on} && $new->{prefix} == $known{$ip}{prefix};
        drop($known{$ip});
        delete $known{$ip};
    }
    prepare($known{$_}, $wanted{$_}{mode}) for keys %known;
    # Packets for another machine may come as soon as the address is announced.
    set_rules(\%wanted);
    for my $ip (keys %wanted) {
        my $address = $known{$ip} //= { %{ $wanted{$ip} }, mode => 'watch' };
        my ($mode, $round) = @{ $wanted{$ip} }{qw(mode round)};
        give_up($address) if $mode eq 'watch';
        # An address that is being checked, or was, is announced only if nobody answered.
        # It may have been lost meanwhile, because the proxy was silent: then it comes back as it should be now.
        $address->{mode} = $mode;
        begin($address, $mode) if $mode ne 'watch' && !$address->{held} && !$address->{checking};
        announce_anew($address) if $address->{held} && $mode ne 'finish' && $round != $address->{round};
        $address->{round} = $round;
    }
}

# An announcement after that of the next holder would lead clients back, and this machine would reset their new connections.
# So they end before the rules change, which takes a while.
sub prepare {
    my ($address, $mode) = @_;
    if ($mode eq 'share') { $address->{quiet} //= now() + HANDOVER }
    else { delete $address->{quiet} }
    delete $address->{announcement} if $mode eq 'finish';
}

sub begin {
    my ($address, $mode) = @_;
    return if defined fault($address) || has_problem($address) || is_owned($address);
    return hold($address) if $mode ne 'check';
    my $ear = ear_for($address) // return;
    @$address{qw(ear checks checking)} = ($ear, 0, now());
}

# Hears only what other machines say with this address: the kernel filters the rest (struct sock_fprog of linux/filter.h).
sub ear_for {
    my ($address) = @_;
    my ($bytes, $protocol, @code) = ($address->{bytes}, ETH_ARP, [LOAD, 28]);
    ($protocol, @code) = (ETH_IPV6, [LOAD_BYTE, 54], [EQUAL, 136], [LOAD, 62]) if $address->{family} == AF_INET6;
    my ($word, @words) = unpack 'N*', $bytes;
    push @code, [EQUAL, $word], map { ([LOAD, 66 + 4 * $_], [EQUAL, $words[$_]]) } 0 .. $#words;
    my $count = @code + 2;
    # A comparison that fails leads to the last instruction, which takes nothing.
    my $program = join '', map { pack 'SCCL', $code[$_][0], 0, $code[$_][0] == EQUAL ? $#code - $_ + 1 : 0, $code[$_][1] } 0 .. $#code;
    $program .= pack 'SCCLSCCL', RETURN, 0, 0, 2048, RETURN, 0, 0, 0;
    socket(my $ear, AF_PACKET, SOCK_RAW, 0) or return undef;
    setsockopt $ear, SOL_SOCKET, ATTACH_FILTER, pack 'S x![L!] P', $count, $program or return undef;
    bind($ear, link_address($address, $protocol)) or return undef;
    return $ear;
}

# The address goes at once, not only when its lifetime ends.
sub drop {
    my ($address) = @_;
    change(DELADDR, 0, $address) if $address->{held};
    delete @$address{qw(held renewal announcement checking ear)};
}

sub work {
    my ($address) = @_;
    my $now = now();
    greet($address) if ($address->{greeting} // $now) <= $now;
    if (defined $address->{checking} && $address->{checking} <= $now) {
        if ($address->{checks}++ < CHECKS) { ask($address); $address->{checking} = $now + CHECK_GAP }
        else { delete @$address{qw(checking ear)}; hold($address) }
    }
    return unless $address->{held};
    if ($address->{renewal} <= $now) {
        $address->{renewal} = $now + RENEWAL;
        # The routes to the clients have gone with the machine's own address, as at the end of a DHCP lease.
        if (is_stranded($address)) {
            drop($address);
            return fail_with($address, "failed:$address->{on} has lost its own address in this network");
        }
        my $error = change(NEWADDR, REPLACE | 0x400, $address);
        return lose($address, $error) if $error;
    }
    if (defined $address->{announcement} && $address->{announcement} <= $now) {
        return $address->{announcement} = $address->{quiet} if ($address->{quiet} // 0) > $now;
        announce($address);
        $address->{announcement} = $now + $address->{gap};
        $address->{gap} = 2 * $address->{gap} < LAST_GAP ? 2 * $address->{gap} : LAST_GAP;
    }
}

sub is_stranded {
    my ($address) = @_;
    return $address->{is_guest} && !grep { is_around($address, $_) } addresses_beside($address);
}

sub hold {
    my ($address) = @_;
    # In a network that the machine is in anyway it is a single address. With another netmask than the machine's it would
    # change the machine's own routes, and connections of the machine would begin at it.
    my $single = 8 * length $address->{bytes};
    $address->{is_guest} = grep { is_own($_) && is_around($address, $_) } addresses_beside($address);
    $address->{length} = $address->{is_guest} ? $single : $address->{prefix};
    keep_others($address) if $address->{length} != $single;
    my $error = change(NEWADDR, CREATE_NEW, $address);
    if ($error == EEXIST) {
        # It remains from a helper that died, or it belongs to the machine, which must keep it.
        return fail_with($address, 'owned') if is_permanent($address);
        $error = change(NEWADDR, REPLACE, $address);
    }
    return lose($address, $error) if $error;
    @$address{qw(held renewal)} = (1, now() + RENEWAL);
    delete @$address{qw(problem rival lapsed has_moved)};
    @$address{qw(ear taken)} = (ear_for($address), now());
    announce_anew($address) if $address->{mode} ne 'finish';
}

sub lose {
    my ($address, $error) = @_;
    drop($address);
    local $! = $error;
    fail_with($address, "failed:$!");
}

# The address is tried again after a while, because the reason may pass.
sub fail_with { my ($address, $problem) = @_; @$address{qw(problem since)} = ($problem, now()) }

sub has_problem { my ($address) = @_; return defined $address->{problem} && now() - $address->{since} < TRY_AGAIN }

sub announce_anew { my ($address) = @_; @$address{qw(gap announcement)} = (FIRST_GAP, now()); work($address) }

sub state_of {
    my ($address) = @_;
    my $fault = fault($address);
    return $fault if defined $fault;
    my $own = defined $nft && !$waits && $address->{mode} eq 'share' ? own_ip($address) : undef;
    my $rival = defined $address->{rival} && now() - $address->{met} < RIVALRY ? ":$address->{rival}" : '';
    return defined $own ? "shared:$own" : "held$rival" if $address->{held};
    return $address->{problem} if has_problem($address);
    return 'owned' if is_owned($address);
    # The last problem stays known while it is tried again, or another machine tries.
    delete $address->{problem} if defined $address->{problem} && now() - $address->{since} >= FORGOTTEN && !is_stranded($address);
    my $last = defined $address->{problem} ? ":$address->{problem}" : '';
    return (defined $address->{checking} ? 'checking' : 'free') . $last;
}

sub fault {
    my ($address) = @_;
    if ($is_powerless) { local $! = EPERM; return "failed:$!" }
    my $request = pack 'a16 x24', $address->{on};
    ioctl($control, GET_INDEX, $request) or return 'absent';
    $address->{index} = unpack 'x16 l', $request;
    ioctl($control, GET_FLAGS, $request) or return 'absent';
    return 'down' if (unpack('x16 S', $request) & UP_AND_RUNNING) != UP_AND_RUNNING;
    ioctl($control, GET_MAC, $request) or return 'absent';
    $address->{mac} = unpack 'x18 a6', $request;
    return undef;
}

# The first address of a network takes all others with it when it goes, unless the interface has this setting.
sub keep_others {
    my ($address) = @_;
    return if $address->{family} != AF_INET;
    my $body = pack 'L', 1;
    $body = pack('SS', 4 + length $body, $_) . $body for PROMOTE_SECONDARIES, INET_CONF, AF_INET, AF_SPEC;
    acknowledge(SETLINK, 0, pack('CxSlLL', 0, 0, $address->{index}, 0, 0) . $body);
}

# Tells the clients of an address that another machine has by now that their connections have ended. This machine could not
# answer them any more, so they would wait. Without the support of the kernel nothing happens.
sub reset_connections {
    my ($address) = @_;
    my $ip = $address->{bytes};
    # A listener for both versions has IPv4 connections as IPv6 ones.
    for ($address->{family} == AF_INET ? ([AF_INET, $ip], [AF_INET6, "\0" x 10 . "\xff\xff$ip"]) : [AF_INET6, $ip]) {
        my ($family, $local) = @$_;
        socket(my $sockets, AF_NETLINK, SOCK_RAW, SOCK_DIAG) or return;
        my $head = pack 'CCxxL', $family, TCP, CONNECTED;
        request($sockets, GET_SOCKETS, DUMP | 1, $head . "\0" x 48);
        my @ids = map { substr $_->[1], 4, 48 } answers($sockets);
        request($sockets, DESTROY_SOCKET, 1, $head . $_) for grep { substr($_, 4, length $local) eq $local } @ids;
    }
}

# Adds, renews or removes an address; returns the same.
sub change {
    my ($type, $flags, $address) = @_;
    my $body = pack 'CCCCL', @$address{qw(family length)}, $address->{family} == AF_INET6 ? NODAD : 0, 0, $address->{index};
    $body .= pack('SS', 4 + length $address->{bytes}, $_) . $address->{bytes} for IFA_LOCAL, IFA_ADDRESS;
    # Preferred for 0 seconds: the machine does not use it for connections of its own.
    $body .= pack 'SSLLLL', 20, IFA_CACHEINFO, 0, LIFETIME, 0, 0 if $type == NEWADDR;
    return acknowledge($type, $flags, $body);
}

# Returns the number of the error, or 0.
sub acknowledge {
    my ($type, $flags, $body) = @_;
    request($kernel, $type, $flags | REQUEST_ACK, $body);
    while (sysread $kernel, my $answer, 65536) {
        my ($kind, $number, $error) = unpack 'x4 S x2 L x4 l', $answer;
        return -$error if $kind == 2 && $number == $sent;
    }
    return $! + 0;
}

# Looks from time to time, so that this shows before the address has to move.
sub is_owned {
    my ($address) = @_;
    my $now = now();
    @$address{qw(looked owned)} = ($now, is_permanent($address)) if !defined $address->{looked} || $now - $address->{looked} >= RENEWAL;
    return $address->{owned};
}

sub is_permanent {
    my ($address) = @_;
    return scalar grep { $_->[0] eq $address->{bytes} && $_->[1] & PERMANENT } addresses_beside($address);
}

# An address of this machine itself. Floating ones are deprecated from the start.
sub own_ip {
    my ($address) = @_;
    my ($own) = grep { is_own($_) } addresses_beside($address);
    return $own && inet_ntop($address->{family}, $own->[0]);
}

sub is_own { return !($_[0][1] & (DEPRECATED | TENTATIVE)) }

# Says whether the address is in the network of the other one.
sub is_around {
    my ($address, $other) = @_;
    return $other->[0] ne $address->{bytes} && unpack("B$other->[2]", $other->[0]) eq unpack("B$other->[2]", $address->{bytes});
}

# Returns the addresses of the same version on the same interface, each with its flags and the length of its prefix.
sub addresses_beside {
    my ($address) = @_;
    request($kernel, GETADDR, DUMP | 1, pack 'CCCCL', $address->{family}, 0, 0, 0, 0);
    my ($size, @found) = length $address->{bytes};
    for (answers($kernel)) {
        my ($prefix, $flags, $index, $type, $bytes) = unpack "x CC x L x2 S a$size", $_->[1];
        push @found, [$bytes, $flags, $prefix] if $_->[0] == NEWADDR && $index == $address->{index};
    }
    return @found;
}

# Returns the kind and the content of each message of a list.
sub answers {
    my ($socket) = @_;
    my ($ended, @found) = 0;
    while (!$ended && sysread $socket, my $answer, 65536) {
        while (length $answer >= 16) {
            my ($length, $kind) = unpack 'LS', $answer;
            if ($kind == 2 || $kind == 3) { $ended = 1 }
            else { push @found, [$kind, substr $answer, 16, $length - 16] }
            $answer = substr $answer, ($length + 3) & ~3;
        }
    }
    return @found;
}

sub request {
    my ($socket, $type, $flags, $body) = @_;
    syswrite $socket, pack('LSSLL', 16 + length $body, $type, $flags, ++$sent, 0) . $body;
}

# A packet belongs to another machine if its connection did not begin here. A connection that waits in this kernel for its
# last packet (TIME_WAIT) does not count, because its client may have used the port again since then.
sub set_rules {
    my ($wanted) = @_;
    my (@commands, $shares);
    for my $ip (sort keys %$wanted) {
        my ($mode, $on, $machine, $family) = @{ $wanted->{$ip} }{qw(mode on machine family)};
        my $version = $family == AF_INET ? 'ip' : 'ip6';
        my $connection = connection($version);
        $shares ||= $mode eq 'share';
        push @commands, map { "add rule $version $table in $version daddr $ip $_" }
            "tcp flags & (syn|ack) == syn add \@begun { $connection } accept", "$connection \@begun accept", 'socket wildcard 0 accept',
            "meta l4proto tcp dup to $machine device \"$on\" drop"
            if $machine ne '0.0.0.0';
        push @commands, silence($wanted->{$ip}, $ip) if $mode eq 'finish';
    }
    # The tables of the last nft have the names that a new one needs.
    return if is_nft_ending();
    return end_rules() unless @commands || $shares;
    my $wish = join '; ', (map { "flush chain $_ $table in; flush chain $_ $table out" } qw(ip6 ip)), "flush chain arp $table out", @commands;
    return if $wish eq $rules;
    $rules = $wish;
    # In one step, because the kernel takes as long for one rule as for all.
    my @tables = defined $nft ? () : new_tables();
    $nft //= eval { open2($from_nft, $to_nft, 'nft', '-i') } // return;
    ask_nft(join '; ', @tables, $wish) or end_rules();
}

sub connection { my ($version) = @_; return "$version daddr . tcp dport . $version saddr . tcp sport" }

# Neighbours hear nothing of the address. The machine still asks for its clients, but with an address of its own.
sub silence {
    my ($address, $ip) = @_;
    fault($address);
    my $own = own_ip($address) // return ();
    return ("add rule arp $table out arp saddr ip $ip arp operation reply drop", "add rule arp $table out arp saddr ip $ip arp saddr ip set $own")
        if $address->{family} == AF_INET;
    my $target = '0x' . unpack 'H*', $address->{bytes};
    return ("add rule ip6 $table out icmpv6 type nd-neighbor-advert \@th,64,128 $target drop", "add rule ip6 $table out icmpv6 type nd-neighbor-solicit ip6 saddr $ip ip6 saddr set $own");
}

sub new_tables {
    my $in = '{ type filter hook prerouting priority -150; }';
    my $out = '{ type filter hook output priority 0; }';
    my @commands;
    for my $version (qw(ip ip6)) {
        my $begun = '{ typeof ' . connection($version) . '; flags dynamic,timeout; timeout 30s; size 65535; }';
        push @commands, "add table $version $table { flags owner; }", "add set $version $table begun $begun",
            "add chain $version $table in $in", "add chain $version $table out $out";
    }
    return (@commands, "add table arp $table { flags owner; }", "add chain arp $table out $out");
}

# nft answers in order, so the list that follows a command says that it was carried out. Each list has this table once:
# what remained of one answer would be taken for the next one, before the rules are there.
sub ask_nft {
    my ($commands) = @_;
    syswrite $to_nft, "$commands\nlist tables arp\n" or return 0;
    my ($answer, $until) = ('', now() + RULES);
    local $waits = 1;
    while ($answer !~ /$table\n/) {
        return 0 if now() > $until;
        if (attend($from_nft)) { sysread $from_nft, $answer, 4096, length $answer or return 0 }
        work($_) for values %known;
    }
    return 1;
}

sub end_rules {
    ($rules, my $ended) = ('', $nft);
    return unless defined $ended;
    undef $nft;
    close $to_nft;
    close $from_nft;
    kill 'KILL', $ended;
    $killed = $ended;
    my $until = now() + RULES;
    while (is_nft_ending() && now() < $until) { attend(); work($_) for values %known }
}

# A process that hangs in the kernel outlives its kill. Meanwhile the helper moves addresses without changing any rules.
sub is_nft_ending {
    undef $killed if defined $killed && waitpid $killed, POSIX::WNOHANG();
    return defined $killed;
}

# Neighbours that know the address replace the machine behind it.
sub announce {
    my ($address) = @_;
    my ($mac, $ip) = @$address{qw(mac bytes)};
    return arp($address, $ip) if $address->{family} == AF_INET;
    my $everyone = inet_pton(AF_INET6, 'ff02::1');
    neighbour($address, $ip, $everyone, pack('CCnN', 136, 0, 0, 0x20000000) . $ip . pack('CC', 2, 1) . $mac);
}

# Asks without a sender's address, so that nobody learns anything from it.
sub ask {
    my ($address) = @_;
    my $ip = $address->{bytes};
    return arp($address, "\0" x 4) if $address->{family} == AF_INET;
    my $group = inet_pton(AF_INET6, 'ff02::1:ff00:0') | ("\0" x 13 . substr $ip, 13);
    neighbour($address, "\0" x 16, $group, pack('CCnN', 135, 0, 0, 0) . $ip);
}

sub arp {
    my ($address, $sender) = @_;
    my ($mac, $ip) = @$address{qw(mac bytes)};
    my $packet = pack('nnCCn', 1, 0x0800, 6, 4, 1) . $mac . $sender . "\0" x 6 . $ip;
    send $wire, "\xff" x 6 . $mac . pack('n', ETH_ARP) . $packet, 0, link_address($address, ETH_ARP);
}

sub neighbour {
    my ($address, $from, $to, $message) = @_;
    my $sum = 0;
    $sum += $_ for unpack 'n*', $from . $to . pack('NN', length $message, 58) . $message;
    $sum = ($sum & 0xffff) + ($sum >> 16) while $sum >> 16;
    substr $message, 2, 2, pack 'n', ~$sum & 0xffff;
    my $packet = pack('NnCC', 0x60000000, length $message, 58, 255) . $from . $to . $message;
    my $group = "\x33\x33" . substr $to, 12;
    send $wire, $group . $address->{mac} . pack('n', ETH_IPV6) . $packet, 0, link_address($address, ETH_IPV6);
}

# Another machine that answers, or speaks with the address, has it.
sub listen_to {
    my ($address) = @_;
    defined recv $address->{ear}, my $frame, 2048, 0 or return;
    my ($ip, $sender) = ($address->{bytes}, substr $frame, 6, 6);
    my $speaker = $address->{family} == AF_INET ? substr $frame, 28, 4 : ord(substr $frame . "\0" x 64, 54, 1) == 136 ? substr $frame, 62, 16 : '';
    return if $speaker ne $ip || $sender eq $address->{mac};
    my $name = join '-', map { sprintf '%02x', ord } split //, $sender;
    if ($address->{held}) {
        # The proxy decides whether this one announces it again, because it knows whether the other one has taken it over.
        @$address{qw(rival met)} = ($name, now()) if now() - $address->{taken} > CALM;
        return;
    }
    return $address->{has_moved} = 1 unless defined $address->{checking};
    delete @$address{qw(checking ear)};
    fail_with($address, "taken:$name");
}

# A link can be up and lead nowhere. The proxies find that out by comparing what their helpers hear.
sub greet {
    my ($address) = @_;
    $address->{greeting} = now() + GREETING;
    return if defined fault($address);
    my $frame = "\xff" x 6 . $address->{mac} . pack('n', ETH_GREETING) . greeting_of($address);
    send $wire, $frame, MSG_DONTWAIT, link_address($address, ETH_GREETING);
}

sub greeting_of { my ($address) = @_; return pack 'a8 a38', 'hotspare', $address->{bytes} }

sub is_greeted { my ($address) = @_; return defined $address->{greeted} && now() - $address->{greeted} < GREETED }

sub hear_greetings {
    for (1 .. MAX_ADDRESSES) {
        my $from = recv($greetings, my $text, 46, MSG_DONTWAIT) // return;
        my ($index, $sender) = unpack 'x4 l x4 a6', $from;
        for my $address (grep { ($_->{index} // 0) == $index && $_->{mac} ne $sender } values %known) {
            $address->{greeted} = now() if $text eq greeting_of($address);
        }
    }
}

sub link_address {
    my ($address, $protocol) = @_;
    return pack 'S n l S C C a8', AF_PACKET, $protocol, $address->{index}, 0, 0, 6, '';
}
